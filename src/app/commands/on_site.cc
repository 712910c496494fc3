// `skerry local-changes`: what people have changed on nodes, and the last word on what was not merged.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/commands.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "kube/api/on_site.h"
#include "lib/base/strings.h"
#include "ops/local_api/merge.h"

namespace skerry::app {
namespace {

Status list_site_changes(client::Client& client, const std::string& only) {
  std::printf("%-20s %-4s %-10s %-16s %s\n", "NODE", "ID", "STATE", "NAMESPACE", "CHANGE");
  const api::List books = TRY(client.list(api::kConfigMaps, api::on_site::kBookNamespace));
  for (const api::ObjectPtr& book : books.items) {
    if (!book->meta().name.starts_with(api::on_site::kBookPrefix)) continue;
    const std::string node = book->meta().name.substr(api::on_site::kBookPrefix.size());
    if (!only.empty() && node != only) continue;
    for (const onsite::Change& change : onsite::Ledger::of(book->json()).changes) {
      std::string why = change.why;
      for (char& c : why)
        if (c < ' ' || c > '~') c = '?';  // a node writes parts of it
      std::printf("%-20s %-4s %-10s %-16s %s (%s)\n", node.c_str(), std::to_string(change.id).c_str(),
                  onsite::state_name(change.state), change.ns.c_str(), change.text().c_str(), why.c_str());
      if (!only.empty() && !change.is_closed()) std::puts(json::find(change.said, "fields").dump(2, ' ', true).c_str());
    }
  }
  return {};
}

Status settle_site_change(client::Client& client, const std::string& node, const std::string& id, bool accepts) {
  for (int attempt = 0;; ++attempt) {
    Json book = TRY(client.get(api::kConfigMaps, api::on_site::kBookNamespace, api::on_site::book_name(node)))->json();
    onsite::Ledger ledger = onsite::Ledger::of(book);
    onsite::Change* change = nullptr;
    for (onsite::Change& one : ledger.changes)
      if (one.id == parse_int(id)) change = &one;
    if (change == nullptr)
      return Error(Reason::kNotFound,
                   "node " + node + " has no change " + id + ". Run `skerry local-changes list` for the IDs");
    if (change->state > onsite::State::kConflict)
      return Error(Reason::kConflict,
                   "change " + id + " of node " + node + " is already " + to_lower(onsite::state_name(change->state)));
    if (accepts) TRY(onsite::force_change(client, *change, node));
    change->state = accepts ? onsite::State::kMerged : onsite::State::kDiscarded;
    change->why = accepts ? "accepted" : "discarded";
    ledger.write_to(book);
    const auto written = client.update(api::kConfigMaps, api::on_site::kBookNamespace, std::move(book));
    if (!written && written.error().is(Reason::kConflict) && attempt < 10) continue;
    if (!written) return written.error();
    std::printf("%s: %s\n", change->why.c_str(), change->text().c_str());
    return {};
  }
}

Status execute_on_site(const Options& options) {
  const auto& words = options.rest();
  const bool lists = words.empty() || (words.size() <= 2 && words[0] == "list");
  if (!lists && (words.size() != 3 || (words[0] != "accept" && words[0] != "discard")))
    return wrong_arguments("local-changes", options.rest());
  SystemClock clock;
  client::RemoteClient client(TRY(own_server(options, layout_of(options))), clock);
  if (lists) return list_site_changes(client, words.size() == 2 ? words[1] : "");
  return settle_site_change(client, words[1], words[2], words[0] == "accept");
}

}  // namespace

int run_on_site(const Args& args) {
  return run_command({.name = "local-changes", .table = all_options(), .takes_words = true, .run = execute_on_site},
                     args);
}

}  // namespace skerry::app

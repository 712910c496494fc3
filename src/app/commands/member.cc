// `skerry member`: the servers of this machine's cluster.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/membership.h"

namespace skerry::app {
namespace {

void print_members(const Json& answer) {
  constexpr const char* kRow = "%-20s  %-7s  %-7s  %-6s  %-21s  %-10s  %s\n";
  std::printf(kRow, "NAME", "ROLE", "STATE", "BEHIND", "ADDRESS", "VERSION", "ID");
  for (const Json& member : json::list_of(answer, "members")) {
    const auto column = [&member](const char* name) {
      const std::string text = json::str(member, name);
      return text.empty() ? "-" : text;
    };
    const int64_t behind = json::integer(member, "behind", -1);
    std::printf(kRow, column("name").c_str(), column("role").c_str(), column("state").c_str(),
                behind < 0 ? "-" : std::to_string(behind).c_str(), column("address").c_str(), column("version").c_str(),
                column("id").c_str());
  }
  std::fflush(stdout);
  for (const std::string& warning : json::strings(json::find(answer, "warnings")))
    std::fprintf(stderr, "Warning: %s.\n", warning.c_str());
  for (const std::string& note : json::strings(json::find(answer, "notes")))
    std::fprintf(stderr, "Note: %s.\n", note.c_str());
}

Status execute_member(const Options& options) {
  const auto& words = options.rest();
  Json body;
  if (words.size() == 2 && (words[0] == "remove" || words[0] == "promote" || words[0] == "add-witness")) {
    body["action"] = words[0];
    body["member"] = words[1];
    if (words[0] == "add-witness") body["token"] = options.text("witness-token");
  } else if (words.size() != 1 || words[0] != "list") {
    return wrong_arguments("member", options.rest());
  }
  const Layout layout = layout_of(options);
  const bool uses_etcd = store_kind(cluster_options(options), layout) == StoreKind::kEtcd;
  if (uses_etcd && words[0] == "remove") {
    TRY(ask_own_server(options, kMembersPath, body));
    std::printf("Removed server %s.\n", words[1].c_str());
    return {};
  }
  if (uses_etcd)
    return Error(
        Reason::kNotFound,
        "this cluster uses an external etcd and has no members. Run `skerry datastore status` to list its servers");
  if (!is_member(layout))
    return Error(Reason::kNotFound,
                 "this host is not a member of an HA cluster. To start one, run `skerry server --cluster-init`");
  TRY(check_not_removed(layout));
  print_members(TRY(ask_own_server(options, kMembersPath, body)));
  return {};
}

}  // namespace

std::vector<Option> member_options() {
  std::vector<Option> out = all_options();
  out.push_back({"witness-token", 0, OptionType::kString, "", "Witness",
                 "Token of the witness to add, from `skerry witness token`", "TOKEN"});
  return out;
}

int run_member(const Args& args) {
  return run_command({.name = "member", .table = member_options(), .takes_words = true, .run = execute_member}, args);
}

}  // namespace skerry::app

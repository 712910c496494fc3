// `skerry hub`: the hub itself, and what its administrator tells it.
#include "delivery/fleet/hub/hub.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/command_table.h"
#include "app/commands/hub_client.h"
#include "app/commands/hub_sites.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/alerts/alert.h"
#include "delivery/alerts/route.h"
#include "delivery/fleet/hub/command_routes.h"
#include "delivery/fleet/hub/site_tokens.h"
#include "kube/api/restored_hub.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "ops/enrollment/records.h"

namespace skerry::app {
namespace {

Error hub_misuse(const std::string& why) { return Error(Reason::kBadRequest, why + help_pointer("hub")); }

class HubCommand {
 public:
  HubCommand(const Options& options, HubClient& client)
      : options_(options),
        client_(client),
        verb_(options.rest().front()),
        words_(options.rest().begin() + 1, options.rest().end()) {}

  Status run() {
    if (verb_ != "sites" && verb_ != "status") TRY(options_.check_not_empty("selector"));
    const bool names_sites = !words_.empty() || !options_.text("selector").empty();
    const Status done = verb_ == "token"    ? tokens()
                        : verb_ == "sites"  ? show_sites()
                        : names_sites       ? change_sites()
                        : verb_ == "status" ? show_fleet()
                                            : change_fleet();
    std::fputs(out_.flush().c_str(), stdout);
    return done;
  }

 private:
  void row(const std::vector<std::string>& cells) { out_.write(escape_for_terminal(join(cells, "\t")) + "\n"); }
  void section(const std::string& title, const Json& lines);
  Result<Json> ask_for_tokens(const Json& request);
  Status patch_spec(const api::Gvr& gvr, const std::string& name, const Json& spec);
  Status tokens();
  Status create_token(const std::string& site);
  Result<std::vector<api::ObjectPtr>> chosen_sites();
  Result<api::ObjectPtr> named_site(const std::string& name);
  Status show_sites();
  Status remember_revoked_key(const api::Object& site);
  Status change_sites();
  Result<Json> fleet();
  Status show_fleet();
  Status change_fleet();

  const Options& options_;
  HubClient& client_;
  const std::string verb_;
  const Args words_;
  output::TabWriter out_ = output::TabWriter::for_tables();
};

void HubCommand::section(const std::string& title, const Json& lines) {
  if (lines.empty()) return;
  row({"\n" + title});
  for (const std::string& line : json::strings(lines)) row({"  " + line});
}

// On the hub's own host this needs no leader, and also works while an earlier version still runs there.
Result<Json> HubCommand::ask_for_tokens(const Json& request) {
  if (client_.access() == HubAccess::kKubeconfig) return client_.ask(fleet::kHubTokensPath, request);
  SystemRandom random;
  return fleet::answer_token_request(request, client_, layout_of(options_).server_dir(), SystemClock().now(), random);
}

// A user who may not patch the object may still have the narrower right to control rollouts.
Status HubCommand::patch_spec(const api::Gvr& gvr, const std::string& name, const Json& spec) {
  Json body = json::object_of("spec", spec);
  const auto patched = client_.patch(gvr, "", name, api::PatchType::kMerge, body);
  if (patched) return {};
  if (!patched.error().is(Reason::kForbidden) || !fleet::only_controls_rollout(spec)) return patched.error();
  if (gvr == fleet::sites_gvr()) body["site"] = name;
  TRY(client_.ask(fleet::kHubRolloutPath, body));
  return {};
}

Status HubCommand::create_token(const std::string& site) {
  Json request =
      json::object_of("action", "create", "site", site, "ttl", options_.text("ttl"), "uses", options_.number("uses"));
  for (const std::string& label : options_.list("label")) {
    const auto parts = split(label, '=');
    if (parts.size() != 2 || !is_qualified_name(parts[0]) || !is_label_value(parts[1]))
      return hub_misuse("--label must be KEY=VALUE, not " + in_quotes(label));
    request["labels"][std::string(parts[0])] = parts[1];
  }
  row({json::str(TRY(ask_for_tokens(request)), "token")});
  return {};
}

Status HubCommand::tokens() {
  if (options_.given("selector"))
    return hub_misuse("--selector does not apply to tokens. Use --label to set a token's labels");
  if (words_.size() == 2 && words_[0] == "create") return create_token(words_[1]);
  if (words_.size() >= 2 && words_[0] == "delete") {
    for (size_t i = 1; i < words_.size(); ++i) {
      const std::string text = words_[i].substr(words_[i].rfind(':') + 1), id = text.substr(0, text.find('.'));
      TRY(ask_for_tokens(json::object_of("action", "delete", "id", id)));
      row({"deleted " + id});
    }
    return {};
  }
  if (words_ != Args{"list"}) return wrong_arguments("hub", options_.rest());
  const Json answer = TRY(ask_for_tokens(json::object_of("action", "list")));
  row({"TOKEN\tSITE\tEXPIRES\tUSES\tLABELS"});
  for (const Json& token : json::list_of(answer, "items"))
    row({json::str(token, "id"), json::str(token, "site"), json::str(token, "expires", "never"),
         token.contains("uses") ? std::to_string(json::integer(token, "uses")) : "any",
         api::LabelSelector::from_map(json::find(token, "labels")).to_string()});
  return {};
}

Result<std::vector<api::ObjectPtr>> HubCommand::chosen_sites() {
  const std::string selector = options_.text("selector");
  if (words_.empty()) return client_.list_sites(selector);
  if (!selector.empty()) return hub_misuse("give either site names or --selector, not both");
  std::vector<api::ObjectPtr> sites;
  for (const std::string& name : words_) sites.push_back(TRY(named_site(name)));
  return sites;
}

// A restored hub may lack a site that was revoked after its snapshot, and accept that site's token again.
Result<api::ObjectPtr> HubCommand::named_site(const std::string& name) {
  auto found = client_.get(fleet::sites_gvr(), "", name);
  if (found || !found.error().is(Reason::kNotFound) || verb_ != "revoke" ||
      !client_.get(api::kConfigMaps, "kube-system", api::kRestoredHubMap))
    return found;
  std::fprintf(stderr, "Warning: the restored hub has no site %s, so it creates a revoked one. Check the name\n",
               escape_for_terminal(name).c_str());
  Json site = enrollment::new_site(name);
  site["spec"]["revoked"] = true;
  return client_.create(fleet::sites_gvr(), "", std::move(site));
}

// Why the stored status of the Fleet and its Sites may be outdated. Empty if the hub names no reason.
std::string why_status_is_stale(HubClient& hub) {
  // No site matches this selector, so only the alerts of the hub and the Fleet are listed.
  const std::string target = std::string(alerts::kAlertsPath) + "?labelSelector=" + url_encode("site,!site");
  const Result<Json> answer = hub.ask(target, Json(), seconds(10));
  if (!answer) return answer.error().http_code() < 500 ? "" : "no leading hub answers: " + answer.error().message;
  for (const Json& alert : json::list_of(*answer, "alerts"))
    if (json::str(alert, "name") == alerts::kHubDatastoreUnavailable.name)
      return "the hub cannot store what its sites report. " + escape_for_terminal(json::str(alert, "description"));
  return "";
}

Status HubCommand::show_sites() {
  const auto objects = TRY(chosen_sites());
  if (const std::string why = why_status_is_stale(client_); !why.empty())
    std::fprintf(stderr, "Warning: these states may be outdated, because %s\n", why.c_str());
  std::vector<Json> sites;
  sites.reserve(objects.size());
  for (const api::ObjectPtr& object : objects) sites.push_back(object->json());
  const WallTime now = SystemClock().now();
  std::fputs(format_site_table(sites, options_.text("output") == "wide", now).c_str(), stdout);
  if (const std::string selector = options_.text("selector"); sites.empty() && !selector.empty())
    std::fprintf(stderr, "Warning: %s\n", no_site_matches(selector).c_str());
  if (words_.size() == 1) std::fputs(format_site_details(sites.front(), now).c_str(), stdout);
  return {};
}

// It lets the hub tell a stolen machine from its replacement.
Status HubCommand::remember_revoked_key(const api::Object& site) {
  const Json spec = json::find(site.json(), "spec");
  if (!json::boolean(spec, "revoked")) return {};
  const std::string key = json::str(spec, "keyHash").empty() ? fleet::kUnknownRevokedKey : json::str(spec, "keyHash");
  const std::string earlier = json::str(site.json(), {"metadata", "annotations", fleet::kRevokedKeyAnnotation});
  if (earlier.find(key) != std::string::npos) return {};
  Json patch;
  patch["metadata"]["annotations"][fleet::kRevokedKeyAnnotation] = earlier.empty() ? key : earlier + "," + key;
  TRY(client_.patch(fleet::sites_gvr(), "", site.meta().name, api::PatchType::kMerge, patch));
  return {};
}

Status HubCommand::change_sites() {
  Json spec;
  if (verb_ == "pause" || verb_ == "resume") spec["paused"] = verb_ == "pause";
  else if (verb_ == "revoke") spec["revoked"] = true;
  else if (verb_ == "reset") spec["revoked"] = spec["keyHash"] = nullptr;
  else if (verb_ != "confirm" && verb_ != "retry") return wrong_arguments("hub", options_.rest());
  const auto sites = TRY(chosen_sites());
  if (sites.empty()) return Error(Reason::kNotFound, no_site_matches(options_.text("selector")));
  for (const api::ObjectPtr& site : sites) {
    if (verb_ == "confirm") spec["confirmedTree"] = json::str(site->json(), {"status", "offer", "content"});
    if (verb_ == "retry") spec["attempt"] = json::integer(site->json(), {"spec", "attempt"}) + 1;
    if (verb_ == "reset") TRY(remember_revoked_key(*site));
    TRY(patch_spec(fleet::sites_gvr(), site->meta().name, spec));
    row({site->meta().name + ": done"});
  }
  return {};
}

Result<Json> HubCommand::fleet() {
  const auto found = client_.get(fleet::fleets_gvr(), "", fleet::kFleetName);
  if (!found && found.error().is(Reason::kNotFound))
    return Error(Reason::kNotFound, "this hub has no repository: start it with --gitops URL");
  return TRY(found)->json();
}

Status HubCommand::show_fleet() {
  const Json status = json::find(TRY(fleet()), "status");
  const auto count = [](const Json& in, const char* key) { return std::to_string(json::integer(in, key)); };
  const std::string why_stale = why_status_is_stale(client_);
  if (!why_stale.empty()) row({"State:", "Unknown (" + why_stale + ")"});
  row({why_stale.empty() ? "State:" : "Last known state:",
       json::str(status, "state") + " (" + json::str(status, "message") + ")"});
  row({"Revision:", json::str(status, "revision")});
  row({"Last complete:", json::str(status, "stableRevision")});
  std::vector<std::string> counts;
  for (const char* key : {"total", "updated", "healthy", "degraded", "held", "offline"})
    counts.push_back(count(json::find(status, "sites"), key) + " " + key);
  if (const Json& sites = json::find(status, "sites"); json::integer(sites, "unknown") > 0)
    counts.push_back(count(sites, "unknown") + " unknown");
  row({"Sites:", join(counts, ", ")});
  row({"\nWAVE\tSITES\tOFFERED\tHEALTHY\tDEGRADED"});
  for (const Json& wave : json::list_of(status, "waves"))
    row({json::str(wave, "name"), count(wave, "sites"), count(wave, "updated"), count(wave, "healthy"),
         count(wave, "degraded")});
  section("Objects that reach no site:", json::list_of(status, "undelivered"));
  section("Notes:", json::list_of(status, "notes"));
  if (options_.text("output") != "wide") return {};
  std::fputs(out_.flush().c_str(), stdout);
  row({"\nREVISION\tSTATE\tSTARTED\tFINISHED\tMESSAGE"});
  for (const Json& entry : json::list_of(status, "history"))
    row({json::str(entry, "revision"), json::str(entry, "state"), json::str(entry, "startedAt"),
         json::str(entry, "finishedAt", "-"), json::str(entry, "message")});
  return {};
}

Status HubCommand::change_fleet() {
  const Json now = TRY(fleet());
  const std::string phase = json::str(now, {"status", "progress", "phase"});
  Json spec;
  if (verb_ == "pause" || verb_ == "resume") {
    spec["paused"] = verb_ == "pause";
  } else if (verb_ == "abort") {
    if (phase != "Progressing")
      return Error(Reason::kConflict, "no rollout is in progress. To undo one that is complete, revert its commit");
    spec["abort"] = json::str(now, {"status", "revision"});
  } else if (verb_ == "retry") {
    const std::string state = json::str(now, {"status", "state"});
    const bool has_failures =
        state == "Degraded" || state == "Failed" || json::integer(now, {"status", "sites", "degraded"}) > 0;
    if (phase != "Stopped" && !has_failures)
      return Error(Reason::kConflict,
                   "cannot retry a rollout that has not stopped, and no site is degraded. See `skerry hub status`");
    spec["abort"] = nullptr;
    spec["attempt"] = json::integer(now, {"spec", "attempt"}) + 1;
  } else {
    return wrong_arguments("hub", options_.rest());
  }
  TRY(patch_spec(fleet::fleets_gvr(), fleet::kFleetName, spec));
  row({"done: `skerry hub status` shows the progress"});
  return {};
}

Status execute_hub_command(const Options& options) {
  const auto hub = TRY(HubClient::connect_for_changes(options));
  return HubCommand(options, *hub).run();
}

}  // namespace

std::vector<Option> hub_command_options() {
  std::vector<Option> out = hub_client_options();
  for (Option& option : out)
    if (option.letter == 'o') option.letter = 0;
  out.push_back({"output", 'o', OptionType::kString, "text", "Fleet",
                 "Output format; wide adds versions and ages to sites, and past rollouts to status", "text|wide"});
  out.push_back(
      {"selector", 'l', OptionType::kString, "", "Fleet", "Label selector for the sites to act on", "SELECTOR"});
  out.push_back({"label", 0, OptionType::kList, "", "Tokens", "Label for the sites that register with the new token",
                 "KEY=VALUE"});
  out.push_back({"ttl", 0, OptionType::kString, "24h", "Tokens",
                 "Lifetime of the new token; 0 means that it never expires", "TIME"});
  out.push_back({"uses", 0, OptionType::kInt, "1", "Tokens",
                 "Number of sites that can register with the new token; 0 means no limit"});
  return out;
}

int run_hub(const Args& given) {
  const Args args = with_hub_subcommand_first(given);
  if (args.empty() || args[0].starts_with('-')) return run_as_server("hub", hub_options(), args);
  if (const Command* own = find_command("hub " + args[0])) return own->run({args.begin() + 1, args.end()});
  return run_hub_client_command(
      {.name = "hub", .table = hub_command_options(), .takes_words = true, .run = execute_hub_command}, args);
}

}  // namespace skerry::app

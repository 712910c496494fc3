// `skerry site`: for the people at a site.
#include "delivery/fleet/site/site.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/gitops/own/chore.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"

namespace skerry::app {
namespace {

// What the site has stored is shown only if it is not running, and then marked as out of date.
void print_site_status(const Json& stored, const Result<Json>& live) {
  const bool is_running = live && json::boolean(*live, "running");
  Json shown = is_running ? *live : json::object_or_empty(stored);
  if (!is_running) {
    shown["link"] = live ? "not connected: the leading server runs without the setting hub"
                         : "unknown: cannot ask the leading server: " + live.error().message;
    if (shown.contains("health")) shown["health"] = "unknown (last known: " + json::str(shown, "health") + ")";
  }
  for (const char* key : {"site", "hub", "link", "revision", "health", "held", "waiting", "problem"})
    if (const std::string text = json::str(shown, key); !text.empty())
      std::printf("%-9s %s\n", key, escape_for_terminal(text).c_str());
  for (const Json& cause : json::list_of(shown, "causes"))
    std::printf("%-9s %s\n", "cause", escape_for_terminal(json::str(cause, "message")).c_str());
}

Status execute_site_command(const Options& options) {
  const Args& words = options.rest();
  SystemClock clock;
  client::RemoteClient client(TRY(own_server(options, layout_of(options))), clock);
  const auto found = client.get(api::kConfigMaps, "kube-system", fleet::kStatusMap);
  if (!found && found.error().is(Reason::kNotFound))
    return Error(Reason::kNotFound, "this server is not a site of a hub. To register it, set hub and hub-token");
  const Json status = TRY(found)->json();

  if (words.empty() || words == Args{"status"}) {
    print_site_status(json::find(status, "data"), ask_own_server(options, fleet::kLiveStatusPath, Json()));
    return {};
  }
  if (words == Args{"release"}) {
    const Status removed = client.remove(api::kConfigMaps, "kube-system", fleet::kHoldMap);
    return !removed && removed.error().is(Reason::kNotFound) ? Status() : removed;
  }
  const std::string reason = join({words.begin() + 1, words.end()}, " ");
  if (words[0] != "hold" || reason.empty()) return wrong_arguments("site", options.rest());
  Json hold;
  hold["data"]["reason"] = reason;
  hold["data"]["until"] = options.given("for") ? format_rfc3339(clock.now() + options.duration("for")) : "";
  TRY(gitops::apply_own(client, api::kConfigMaps, "ConfigMap", fleet::kHoldMap, std::move(hold)));
  return {};
}

}  // namespace

std::vector<Option> site_command_options() {
  std::vector<Option> out = all_options();
  out.push_back(
      {"for", 0, OptionType::kString, "", "Fleet", "Duration of the hold (default: until it is released)", "DURATION"});
  return out;
}

int run_site(const Args& args) {
  return run_command(
      {.name = "site", .table = site_command_options(), .takes_words = true, .run = execute_site_command}, args);
}

}  // namespace skerry::app

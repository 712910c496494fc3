// `skerry site`: for the people at a site.
#include "delivery/fleet/site/site.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/gitops/own/chore.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

Status execute_site_command(const Options& options) {
  const Args& words = options.rest();
  SystemClock clock;
  client::RemoteClient client(TRY(own_server(options, layout_of(options))), clock);
  const auto found = client.get(api::kConfigMaps, "kube-system", fleet::kStatusMap);
  if (!found && found.error().is(Reason::kNotFound))
    return Error(Reason::kNotFound, "this server is not a site of a hub. To register it, set hub and hub-token");
  const Json status = TRY(found)->json();

  if (words.empty() || words == Args{"status"}) {
    for (const char* key : {"site", "hub", "link", "revision", "health", "held", "waiting", "problem"})
      if (const std::string text = json::str(status, {"data", key}); !text.empty())
        std::printf("%-9s %s\n", key, text.c_str());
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

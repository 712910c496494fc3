#include "app/config/rebalance_settings.h"

#include "app/config/scheduler_settings.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/site.h"
#include "node/sync/uplink/terms.h"

namespace skerry::app {
namespace {

using ClosedUntil = std::optional<WallTime>;

// A site of a fleet publishes its hold and its maintenance windows.
Result<ClosedUntil> site_closed_until(client::Client& client, WallTime now) {
  const auto map = client.get(api::kConfigMaps, "kube-system", fleet::kStatusMap);
  if (!map && !map.error().is(Reason::kNotFound)) return map.error();
  const Json data = map ? json::find((*map)->json(), "data") : Json();
  if (data.contains("held")) return ClosedUntil(now + seconds(30));
  const Json order = json::parse_json(json::str(data, fleet::kWindowsKey)).value_or(Json());
  return fleet::closed_window(fleet::Order::from_json(order), now);
}

}  // namespace

Result<std::optional<rebalancer::Settings>> rebalance_settings(const Options& options) {
  using Wanted = std::optional<rebalancer::Settings>;
  if (!options.has("rebalance")) return Wanted();
  std::optional<agent::CheapHours> hours;
  if (const std::string text = options.text("rebalance-hours"); !text.empty()) {
    auto parsed = agent::CheapHours::parse(text);
    if (!parsed) return Error(Reason::kBadRequest, "rebalance-hours: " + parsed.error().message);
    hours = std::move(*parsed);
  }
  if (options.text("rebalance") == "off") return Wanted();
  if (options.flag("disable-scheduler"))
    return Error(Reason::kBadRequest, "rebalance: it needs the built-in scheduler, which disable-scheduler turns off");

  rebalancer::Settings settings{.moves_single_pods = options.text("rebalance") == "all",
                                .delay = options.duration("rebalance-delay")};
  settings.profiles = TRY(scheduler_profiles(options));
  settings.closed_until = [hours](client::Client& client, WallTime now) -> Result<ClosedUntil> {
    if (const ClosedUntil opens = hours ? hours->next(now) : std::nullopt) return opens;
    return site_closed_until(client, now);
  };
  return Wanted(std::move(settings));
}

}  // namespace skerry::app

#include "app/server/fleet_features.h"

#include "app/server/alerts_wiring.h"

namespace skerry::app {

void add_hub_features([[maybe_unused]] const Options& options, [[maybe_unused]] fleet::HubOptions& hub,
                      [[maybe_unused]] AddOnRow& row) {
  add_hub_alerts(hub, row);
}

void add_site_features([[maybe_unused]] const Options& options, [[maybe_unused]] fleet::SiteOptions& site) {}

}  // namespace skerry::app

#include "app/server/fleet_features.h"

#include "app/server/alerts_wiring.h"
#include "app/server/inventory_wiring.h"
#include "app/server/webhook_wiring.h"
#include "delivery/fleet/hub/command_routes.h"
#include "delivery/fleet/site/link_events.h"

namespace skerry::app {

void add_hub_features([[maybe_unused]] const Options& options, fleet::HubOptions& hub, AddOnRow& row,
                      const std::function<Json()>& probe_datastore) {
  add_hub_alerts(hub, row, probe_datastore);
  add_inventory_to_hub(hub, row);
  hub.features.push_back(fleet::add_command_routes(row.routes));
  hub.features.emplace_back(make_hub_webhooks);
}

void add_site_features(const Options& options, fleet::SiteOptions& site) {
  add_inventory_to_site(options, site);
  if (options.has("flight-recorder") && options.flag("flight-recorder"))
    site.features["link-events"] = fleet::make_link_events;
}

}  // namespace skerry::app

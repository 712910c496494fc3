#include "app/server/alerts_wiring.h"

#include "delivery/alerts/alerter.h"
#include "delivery/alerts/route.h"

namespace skerry::app {

void add_hub_alerts(fleet::HubOptions& hub, AddOnRow& row, const std::function<Json()>& probe_datastore) {
  const auto slot = std::make_shared<alerts::Alerter::Slot>("the hub");
  row.kinds.push_back(alerts::receivers_gvr());
  row.routes.push_back(alerts::alerts_route(slot));
  hub.features.emplace_back(
      [slot, probe_datastore](client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
        return std::unique_ptr<fleet::HubFeature>(std::make_unique<alerts::Alerter>(context, slot, probe_datastore));
      });
}

}  // namespace skerry::app

// Adds alerts to a hub.
#pragma once

#include "app/server/add_on_table.h"
#include "delivery/fleet/hub/hub.h"

namespace skerry::app {

void add_hub_alerts(fleet::HubOptions& hub, AddOnRow& row, const std::function<Json()>& probe_datastore);

}  // namespace skerry::app

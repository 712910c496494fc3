// Adds the fleet's inventory to a hub and to a site.
#pragma once

#include "app/server/fleet_features.h"

namespace skerry::app {

void add_inventory_to_hub(fleet::HubOptions& hub, AddOnRow& row);
void add_inventory_to_site(const Options& options, fleet::SiteOptions& site);

}  // namespace skerry::app

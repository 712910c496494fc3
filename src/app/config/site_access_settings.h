// Adds remote access (delivery/site_access) to a hub or a site, by their settings.
#pragma once

#include "app/server/add_on_table.h"
#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/site/site.h"

namespace skerry::app {

void add_access_to_sites(fleet::HubOptions& hub, AddOnRow& row);
Status add_access_from_hub(const Options& options, fleet::SiteOptions& site);

}  // namespace skerry::app

// The features that a hub and its sites have besides rollouts, with their settings and API routes.
#pragma once

#include "app/server/add_on_table.h"
#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/site/site.h"

namespace skerry::app {

// The content of hub-tpm-ca-file, or nothing.
Result<std::string> tpm_authorities(const Options& options);

// `row` is the add-on in which the hub or site runs.
void add_hub_features(const Options& options, fleet::HubOptions& hub, AddOnRow& row,
                      const std::function<Json()>& probe_datastore);
void add_site_features(const Options& options, fleet::SiteOptions& site);

}  // namespace skerry::app

// SiteEnd: the site's feature that passes the image requests of its nodes on to the hub. Thread-safe.
//
// So a node needs neither a route to the hub nor credentials for it.
#pragma once

#include <memory>

#include "delivery/fleet/site/feature.h"
#include "kube/client/add_on_slot.h"
#include "kube/client/api_route.h"

namespace skerry::hub_images {

class SiteEnd;
using SiteEndSlot = client::AddOnSlot<SiteEnd>;

fleet::MakeSiteFeature site_feature(std::shared_ptr<SiteEndSlot> slot);
// Serves api::kHubImagesPath like a repository of a registry, to nodes and to the server's own administrator.
client::ApiRoute site_route(std::shared_ptr<SiteEndSlot> slot, bool has_hub);

}  // namespace skerry::hub_images

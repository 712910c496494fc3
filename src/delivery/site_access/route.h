// The subresource sites/proxy: authorizes a request at the hub, and passes it on to the site.
#pragma once

#include <memory>

#include "delivery/site_access/hub_end.h"
#include "kube/client/api_route.h"

namespace skerry::site_access {

client::ApiRoute proxy_route(std::shared_ptr<HubEndSlot> slot);

}  // namespace skerry::site_access

// Whether a pod routes its packets by itself. The service proxy's shortcut replaces the address of a Service before the
// pod's routes and firewall see it, so such a pod must not have the shortcut.
#pragma once

#include <string>
#include <vector>

#include "net/podnet/links.h"

namespace skerry::network {

// Whether neither the pod network nor the kernel gives a pod such a route.
bool is_own_route(const RouteEntry& route, const std::vector<IpRange>& cluster_cidrs);
bool has_own_routes(const std::string& netns_path, const std::vector<IpRange>& cluster_cidrs);

}  // namespace skerry::network

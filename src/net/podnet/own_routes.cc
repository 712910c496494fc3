#include "net/podnet/own_routes.h"

#include <linux/rtnetlink.h>

#include <algorithm>

namespace skerry::network {

bool is_own_route(const RouteEntry& route, const std::vector<IpRange>& cluster_cidrs) {
  const auto is_in_cluster = [&](const IpAddress& ip) {
    return std::ranges::any_of(cluster_cidrs, [&](const IpRange& range) { return range.contains(ip); });
  };
  if (route.to.bits == 0) return !is_in_cluster(route.gateway);
  const bool is_link_local = route.to.address.bytes().starts_with("\xfe\x80");
  return route.protocol != RTPROT_KERNEL || (!is_link_local && !is_in_cluster(route.to.address));
}

bool has_own_routes(const std::string& netns_path, const std::vector<IpRange>& cluster_cidrs) {
  auto inside = Links::open(netns_path);
  return inside && std::ranges::any_of(inside->routes().value_or(std::vector<RouteEntry>()),
                                       [&](const RouteEntry& route) { return is_own_route(route, cluster_cidrs); });
}

}  // namespace skerry::network

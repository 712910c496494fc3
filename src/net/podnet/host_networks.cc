#include "net/podnet/host_networks.h"

#include <algorithm>

#include "net/podnet/between_nodes.h"
#include "net/podnet/names.h"

namespace skerry::network {
namespace {

constexpr int kWidestRouteBits = 8;  // VPN clients write the default route as two halves or four quarters

// The /16 networks from `first`.0.0 to `last`.0.0, in order of preference.
constexpr struct {
  uint32_t first, last;
} kSpareRanges[] = {{0x0a2c, 0x0a5f}, {0xac14, 0xac1f}, {0xc612, 0xc613}, {0x6440, 0x647f}};

}  // namespace

std::string HostNetwork::str() const {
  if (kind == kNameServer) return "the name server " + range.address.str();
  if (kind == kGateway) return "the gateway " + range.address.str() + " on " + link;
  return (kind == kAddress ? "the network " : "the route to ") + range.str() + " of " + link;
}

std::string HostNetwork::remedy(const std::string& other_ranges) const {
  // k3s has the same default ranges, and its interfaces outlast its service.
  if (link == "cni0" || link.starts_with("flannel"))
    return "That interface belongs to k3s or a CNI plugin: stop and disable it, then run k3s-killall.sh or reboot";
  if (kind == kRoute)
    return "If that route leads to this cluster, remove it with `ip route del " + range.str() +
           "`. Otherwise give that network other addresses, or create the cluster with " + other_ranges;
  return "Give that network other addresses, or create the cluster with " + other_ranges;
}

Result<std::vector<HostNetwork>> read_host_networks(Links& links) {
  const std::vector<LinkInfo> all = links.all();
  std::vector<HostNetwork> networks;
  const auto add = [&](HostNetwork::Kind kind, const IpRange& range, int index) {
    const LinkInfo* link = link_numbered(all, index);
    if (link != nullptr && link->up && link->name != "lo" && !is_skerry_link(link->name))
      networks.push_back({kind, range, link->name});
  };
  const std::vector<LinkAddress> addresses = TRY(links.own_addresses());
  for (const LinkAddress& address : addresses)
    if (!address.floating) add(HostNetwork::kAddress, address.range, address.index);
  const std::vector<RouteEntry> routes = TRY(links.routes());
  for (const RouteEntry& route : routes) {
    if (route.protocol == kOwnRoutes) continue;
    if (route.gateway) add(HostNetwork::kGateway, IpRange(route.gateway), route.index);
    if (route.to.bits >= kWidestRouteBits) add(HostNetwork::kRoute, route.to, route.index);
  }
  return networks;
}

const HostNetwork* find_overlap(const std::vector<HostNetwork>& networks, const IpRange& range) {
  for (const HostNetwork& network : networks)
    if (network.kind != HostNetwork::kRoute && network.range.overlaps(range)) return &network;
  return nullptr;
}

const HostNetwork* find_route_into(const std::vector<HostNetwork>& networks, const IpRange& range, bool or_whole) {
  for (const HostNetwork& network : networks)
    if (network.kind == HostNetwork::kRoute && range.contains(network.range.address) &&
        (network.range.bits > range.bits || (or_whole && network.range.bits == range.bits)))
      return &network;
  return nullptr;
}

const HostNetwork* find_collision(const std::vector<HostNetwork>& networks, const IpRange& range) {
  for (const HostNetwork& network : networks)
    if (network.kind != HostNetwork::kRoute && range.contains(network.range.address)) return &network;
  return nullptr;
}

Overlap plan_around(const std::vector<HostNetwork>& networks, const TunnelRanges& ranges, Backend backend,
                    std::vector<Tunnel> tunnels) {
  const auto describe = [](const char* setting, const IpRange& range, const HostNetwork& network, const char* effect) {
    return network.str() + " overlaps " + range.str() + " (" + setting + "), so " + effect + ". " +
           network.remedy(std::string("another ") + setting);
  };
  // With WireGuard, packets for any part of the cluster's range are dropped unless they go into the tunnel.
  for (const IpRange& range : backend == Backend::kWireGuard ? ranges.cluster : ranges.own)
    if (const HostNetwork* network = find_collision(networks, range))
      return {
          describe("cluster-cidr", range, *network, "pods have no network, which keeps the host reachable"), true, {}};
  std::string message;
  std::erase_if(tunnels, [&](const Tunnel& tunnel) {
    for (const IpRange& range : tunnel.pods)
      if (const HostNetwork* network = find_collision(networks, range)) {
        message = describe("cluster-cidr", range, *network, "the pods of the node with that range are unreachable");
        return true;
      }
    return false;
  });
  for (const auto* list : {&ranges.cluster, &ranges.services})
    for (const IpRange& range : *list)
      if (const HostNetwork* network = find_overlap(networks, range); network != nullptr && message.empty())
        message = describe(list == &ranges.cluster ? "cluster-cidr" : "service-cidr", range, *network,
                           "hosts of that network in this range may be unreachable");
  return {message, false, std::move(tunnels)};
}

IpRange pick_free_range(const std::vector<HostNetwork>& networks, const IpRange& preferred,
                        const std::vector<IpRange>& taken) {
  const auto is_free = [&](const IpRange& range) {
    return std::ranges::none_of(networks, [&](const HostNetwork& network) { return network.range.overlaps(range); }) &&
           std::ranges::none_of(taken, [&](const IpRange& other) { return other.overlaps(range); });
  };
  if (is_free(preferred)) return preferred;
  for (const auto& spare : kSpareRanges)
    for (uint32_t prefix = spare.first; prefix <= spare.last; ++prefix)
      if (const IpRange range(IpAddress::v4(prefix << 16), 16); is_free(range)) return range;
  return preferred;
}

}  // namespace skerry::network

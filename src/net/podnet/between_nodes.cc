#include "net/podnet/between_nodes.h"

#include <linux/rtnetlink.h>

#include <algorithm>
#include <set>

#include "lib/base/ip_families.h"
#include "net/podnet/names.h"
#include "net/podnet/sysctls.h"

namespace skerry::network {
namespace {

constexpr int kUsualMtu = 1500;
constexpr int kLookAtPeersMs = 300'000;  // the kernel does not tell when somebody changes those of WireGuard

void keep_first(Status& first, const Status& next) {
  if (first && !next) first = next;
}

}  // namespace

// To one range of another node.
struct BetweenNodes::Way {
  const Tunnel* tunnel;
  IpRange pods;
  IpAddress end;
  std::string device;  // empty: `end` is the next hop, on `link`
  int link = 0;
  int link_mtu = kUsualMtu, path_mtu = kUsualMtu;
};

struct BetweenNodes::Wanted {
  std::set<int> devices;
  std::set<RouteEntry> routes;
  std::set<Neighbour> neighbours, forwarding;
};

const LinkInfo* link_numbered(const std::vector<LinkInfo>& links, int index) {
  const auto found = std::ranges::find(links, index, &LinkInfo::index);
  return found == links.end() ? nullptr : &*found;
}

int mtu_inside(int mtu, Backend backend, bool over_v4, const TunnelRanges& ranges) {
  // A peer of WireGuard may come to speak from IPv6 at any time.
  const int headers = backend == Backend::kRoutes ? 0 : backend == Backend::kWireGuard ? 80 : over_v4 ? 50 : 70;
  // With less a link loses its IPv6; the tunnel's packets are cut into fragments then.
  const bool has_v6 = !ranges.cluster.front().address.is_v4() || !ranges.cluster.back().address.is_v4();
  return std::max(mtu - headers, has_v6 ? 1280 : 576);
}

std::vector<BetweenNodes::Way> BetweenNodes::find_ways(const Ways& ways, const std::vector<LinkInfo>& links) {
  auto route_to = [&](const IpAddress& ip) {
    const Links::Route route = ip ? links_.route_to(ip).value_or(Links::Route()) : Links::Route();
    return route.index > 1 ? route : Links::Route();  // 1 is loopback: it is an address that this machine has too
  };
  auto on_link = [&](const IpAddress& ip) {
    const Links::Route route = route_to(ip);
    return route.index != 0 && !route.gateway;
  };
  std::vector<Way> all;
  PathMtu::Mtus behind_routers;
  for (const Tunnel& tunnel : ways.tunnels)
    for (const IpRange& pods : tunnel.pods) {
      Way way{&tunnel, pods, end_of(tunnel, ways.own, ways.zone, on_link), ""};
      const IpAddress* hop = of_family(tunnel.internal, pods.address);
      if (ways.backend == Backend::kWireGuard) {
        if (tunnel.key.empty()) continue;
        way.device = wireguard_name(instance_);
      } else if (!way.end) {
        continue;
      } else if (ways.backend == Backend::kRoutes && hop != nullptr && of_family(ways.own, *hop) != nullptr &&
                 std::ranges::count(tunnel.internal, way.end) != 0 && on_link(*hop)) {
        way.end = *hop;
      } else {
        way.device = way.end.is_v4() ? vxlan_name(instance_) : vxlan6_name(instance_);
      }
      const Links::Route route = route_to(way.end);
      way.link = route.index;
      if (const LinkInfo* link = link_numbered(links, route.index)) way.link_mtu = link->mtu;
      if (path_mtu_ > 0) way.link_mtu = std::min(way.link_mtu, path_mtu_);
      way.path_mtu = route.mtu > 0 ? std::min(route.mtu, way.link_mtu) : way.link_mtu;
      if (route.gateway) behind_routers[way.end] = way.path_mtu;
      all.push_back(std::move(way));
    }
  const bool sealed = ways.backend == Backend::kWireGuard;
  again_ms_ = paths_.look(behind_routers, sealed ? kWireGuardPort : kVxlanPort);
  if (again_ms_ == 0 && sealed && !all.empty()) again_ms_ = kLookAtPeersMs;
  for (Way& way : all)
    if (auto found = behind_routers.find(way.end); found != behind_routers.end()) way.path_mtu = found->second;
  return all;
}

Result<int> BetweenNodes::open_device(const Ways& ways, const std::string& name, int mtu) {
  const bool sealed = ways.backend == Backend::kWireGuard;
  // VXLAN is sent from the address that the other nodes know, as they take it from no other.
  const IpAddress any = *IpAddress::parse(name == vxlan_name(instance_) ? "0.0.0.0" : "::");
  // A node at another site drops what comes from an address that it has too. The route chooses the source then.
  const IpAddress* own = is_used_at_other_site(ways.tunnels, ways.own) ? nullptr : of_family(ways.own, any);
  const std::string mac = tunnel_mac(ways.ranges.own[0]);
  auto link = links_.find(name);
  if (!link || (!sealed && (link->mac != mac || link->vxlan_local != (own != nullptr ? *own : IpAddress())))) {
    TRY(links_.remove(name));
    if (sealed) TRY(links_.add_wireguard(name, mtu));
    else TRY(links_.add_vxlan(name, 1, kVxlanPort, mtu, mac, own != nullptr ? *own : any));
    link = links_.find(name);
    if (!link) return internal_error(name + " has vanished");
  }
  if (link->mtu != mtu) TRY(links_.set_mtu(link->index, mtu));
  set_link_sysctl(true, name, "rp_filter", "0");
  // A connection to a load balancer on 127.0.0.1 is routed before it is masqueraded. pod_rules() guards that range.
  set_link_sysctl(true, name, "route_localnet", "1");
  set_link_sysctl(false, name, "accept_ra", "0");
  for (const IpRange& pods : ways.ranges.own) {
    // What this machine sends from. The first address of an IPv6 network stands for any of its routers, and will not
    // do.
    const bool v4 = pods.address.is_v4();
    if (v4) set_link_sysctl(true, name, "forwarding", "1");
    else set_link_sysctl(false, name, "disable_ipv6", "0");
    TRY(links_.add_address(link->index, pods.first().plus(v4 ? 0 : 1), pods.address.bits()));
  }
  if (!link->up) TRY(links_.set_up(link->index));
  return link->index;
}

// The device is there while a way needs it, and only then.
Status BetweenNodes::lead(const Ways& ways, const std::string& device, const std::vector<Way>& all, Wanted& wanted) {
  const bool sealed = device == wireguard_name(instance_);
  auto inside = [&](int mtu) {
    return mtu_inside(mtu, sealed ? Backend::kWireGuard : Backend::kVxlan, device == vxlan_name(instance_),
                      ways.ranges);
  };
  // A node that is alone learns now that its kernel lacks WireGuard, not on the day a second one comes.
  int widest = sealed && ways.backend == Backend::kWireGuard && all.empty() ? kUsualMtu : 0;
  for (const Way& way : all)
    if (way.device == device) widest = std::max(widest, way.link_mtu);
  if (widest == 0) return links_.remove(device);
  const int index = TRY(open_device(ways, device, inside(widest)));
  wanted.devices.insert(index);
  std::vector<WireGuardPeer> peers;
  for (const Way& way : all) {
    if (way.device != device) continue;
    const IpAddress hop = sealed ? IpAddress() : tunnel_hop(way.pods);
    wanted.routes.insert({way.pods, hop, index, way.path_mtu < widest ? inside(way.path_mtu) : 0});
    if (!sealed) {
      const std::string mac = tunnel_mac(way.tunnel->pods[0]);
      wanted.neighbours.insert({index, hop, mac});
      wanted.forwarding.insert({index, way.end, mac});
    } else if (way.pods == way.tunnel->pods[0]) {
      peers.push_back({way.tunnel->key, way.end, way.tunnel->pods});
    }
  }
  return sealed && !ways.private_key.empty() ? wireguard_.set(index, ways.private_key, peers) : Status();
}

Status BetweenNodes::set_neighbours(const Wanted& wanted, bool forwarding) {
  std::set<Neighbour> missing = forwarding ? wanted.forwarding : wanted.neighbours;
  Status result;
  const std::vector<Neighbour> all = TRY(links_.neighbours(forwarding));
  for (const Neighbour& n : all)
    if (wanted.devices.contains(n.index) && missing.erase(n) == 0)
      keep_first(result, forwarding ? links_.remove_fdb(n.index, n.mac, n.ip) : links_.remove_neighbour(n.index, n.ip));
  for (const Neighbour& n : missing)
    keep_first(result,
               forwarding ? links_.replace_fdb(n.index, n.mac, n.ip) : links_.replace_neighbour(n.index, n.ip, n.mac));
  return result;
}

Status BetweenNodes::set_routes(const Ways& ways, const Wanted& wanted) {
  std::set<RouteEntry> missing = wanted.routes;
  std::vector<RouteEntry> stale;
  const std::vector<RouteEntry> all = TRY(links_.routes());
  for (const RouteEntry& route : all) {
    const IpRange* cluster = of_family(ways.ranges.cluster, route.to.address);
    const bool ours = route.protocol == kOwnRoutes
                          ? cluster != nullptr && cluster->contains(route.to.address)
                          : route.protocol == RTPROT_STATIC && wanted.devices.contains(route.index);  // of old versions
    if (ours && missing.erase(route) == 0) stale.push_back(route);
  }
  Status result;
  for (const RouteEntry& route : missing) {
    const Status done = links_.replace_route(route, route.gateway.is_v4() && wanted.devices.contains(route.index));
    if (done) std::erase_if(stale, [&](const RouteEntry& old) { return old.to == route.to; });
    keep_first(result, done);
  }
  for (const RouteEntry& route : stale) keep_first(result, links_.remove_route(route));
  return result;
}

Status BetweenNodes::apply(Ways ways, const std::vector<LinkInfo>& links) {
  mark_ambiguous_lans(ways.tunnels, ways.own, ways.zone);
  const std::vector<Way> all = find_ways(ways, links);
  Wanted wanted;
  Status result;
  for (const std::string& device : {vxlan_name(instance_), vxlan6_name(instance_), wireguard_name(instance_)})
    keep_first(result, lead(ways, device, all, wanted));
  for (const Way& way : all)
    if (way.device.empty()) wanted.routes.insert({way.pods, way.end, way.link});
  if (!wanted.devices.empty())
    for (bool forwarding : {true, false}) keep_first(result, set_neighbours(wanted, forwarding));
  keep_first(result, set_routes(ways, wanted));
  return result;
}

}  // namespace skerry::network

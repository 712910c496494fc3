#include "net/podnet/tunnels.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "lib/base/ip_families.h"
#include "lib/base/machine_address.h"

namespace skerry::network {
namespace {

bool any_contains(const std::vector<IpRange>& ranges, const IpAddress& ip) {
  const IpRange* range = of_family(ranges, ip);
  return range != nullptr && range->contains(ip);
}

// Why this machine must not send tunnelled packets there; empty: it may, and `out` has them.
std::string address_problem(const TunnelRanges& ranges, const std::string& list, std::vector<IpAddress>& out) {
  out = addresses_in(list);
  if (out.empty() && !list.empty()) return "its address " + list + " is invalid";
  for (const IpAddress& ip : out) {
    const char* why = !may_be_a_machine(ip)               ? " is no machine's"
                      : any_contains(ranges.cluster, ip)  ? " is a pod's"
                      : any_contains(ranges.services, ip) ? " is a Service's"
                                                          : nullptr;
    if (why != nullptr) return "its address " + ip.str() + why;
  }
  return "";
}

std::string range_problem(const TunnelRanges& ranges, const std::string& list, const std::set<std::string>& taken,
                          std::vector<IpRange>& out) {
  auto problem = [&](const char* why) { return "its pod range " + list + " " + why; };
  const auto claimed = parse_per_family<IpRange>(list);
  if (!claimed) return problem("is not a valid CIDR");
  for (const IpRange& own : ranges.own) {
    const IpRange* pods = of_family(*claimed, own.address);
    if (pods == nullptr && !out.empty()) continue;
    if (pods == nullptr || !any_contains(ranges.cluster, pods->address) || pods->bits != own.bits ||
        pods->address != pods->first())
      return problem("is outside the cluster CIDR");
    if (pods->overlaps(own)) return problem("is this node's own");
    for (const IpRange& services : ranges.services)
      if (pods->overlaps(services)) return problem("overlaps the Service CIDR");
    if (taken.contains(pods->str())) return problem("belongs to an older node");
    out.push_back(*pods);
  }
  return "";
}

// The last 32 bits of what the addresses of a range have in common; of IPv4, its first address.
uint32_t number_of(const IpRange& pods) {
  return static_cast<uint32_t>(
      pods.first().minus(pods.address.first_of(0), pods.address.is_v4() ? 0 : 128 - pods.bits));
}

}  // namespace

std::optional<Backend> backend_named(std::string_view name) {
  if (name == "vxlan") return Backend::kVxlan;
  if (name == "host-gw") return Backend::kRoutes;
  if (name == "wireguard-native") return Backend::kWireGuard;
  return std::nullopt;
}

std::vector<IpAddress> addresses_in(const std::string& list) {
  return parse_per_family<IpAddress>(list).value_or(std::vector<IpAddress>());
}

TunnelPlan plan_tunnels(const TunnelRanges& ranges, const std::vector<RemoteNode>& nodes, const std::string& own_key) {
  TunnelPlan plan;
  std::set<std::string> taken_ranges, taken_keys{own_key};
  for (const RemoteNode& n : nodes) {
    if ((n.node_ip.empty() && n.external_ip.empty()) || n.pod_cidr.empty()) continue;  // not told yet
    Tunnel tunnel{{}, {}, {}, n.zone, n.key};
    std::string why = range_problem(ranges, n.pod_cidr, taken_ranges, tunnel.pods);
    if (why.empty()) why = address_problem(ranges, n.node_ip, tunnel.internal);
    if (why.empty()) why = address_problem(ranges, n.external_ip, tunnel.external);
    if (why.empty() && !n.key.empty() && !taken_keys.insert(n.key).second)
      why = "another node has the same WireGuard key";
    if (!why.empty()) {
      plan.refused.push_back("node " + n.name + ": " + why);
      continue;
    }
    for (const IpRange& pods : tunnel.pods) taken_ranges.insert(pods.str());
    plan.tunnels.push_back(std::move(tunnel));
  }
  return plan;
}

IpAddress end_of(const Tunnel& tunnel, const std::vector<IpAddress>& own, const std::string& zone,
                 const std::function<bool(const IpAddress&)>& on_link) {
  auto best = [&](const std::vector<IpAddress>& theirs) {
    IpAddress found;
    for (const IpAddress& ip : theirs)
      if ((own.empty() || of_family(own, ip) != nullptr) && (!found || ip.is_v4())) found = ip;
    return found;
  };
  const IpAddress internal = best(tunnel.internal), external = best(tunnel.external);
  const bool same_lan = internal && zone == tunnel.zone && !tunnel.lan_is_ambiguous && on_link(internal);
  return !external || same_lan ? internal : external;
}

bool is_used_at_other_site(const std::vector<Tunnel>& tunnels, const std::vector<IpAddress>& own) {
  return std::ranges::any_of(tunnels, [&](const Tunnel& tunnel) {
    return !tunnel.external.empty() && std::ranges::find_first_of(tunnel.internal, own) != tunnel.internal.end();
  });
}

void mark_ambiguous_lans(std::vector<Tunnel>& tunnels, const std::vector<IpAddress>& own, const std::string& zone) {
  const auto lan_of = [](const IpAddress& ip) { return ip.first_of(ip.is_v4() ? 24 : 64); };
  std::map<IpAddress, std::vector<IpAddress>> external_of;
  for (const IpAddress& ip : own) external_of[ip] = {};
  std::set<IpAddress> ambiguous;
  for (const Tunnel& tunnel : tunnels) {
    if (tunnel.zone != zone || tunnel.external.empty()) continue;
    for (const IpAddress& ip : tunnel.internal)
      if (external_of.try_emplace(ip, tunnel.external).first->second != tunnel.external) ambiguous.insert(lan_of(ip));
  }
  for (Tunnel& tunnel : tunnels)
    tunnel.lan_is_ambiguous =
        std::ranges::any_of(tunnel.internal, [&](const IpAddress& ip) { return ambiguous.contains(lan_of(ip)); });
}

std::string tunnel_mac(const IpRange& pods) {
  char text[24];  // 02: locally administered
  const uint32_t n = number_of(pods);
  std::snprintf(text, sizeof text, "02:5e:%02x:%02x:%02x:%02x", n >> 24, n >> 16 & 255, n >> 8 & 255, n & 255);
  return text;
}

IpAddress tunnel_hop(const IpRange& pods) {
  return pods.address.is_v4() ? pods.first() : IpAddress::parse("fe80::5e:0:0")->plus(number_of(pods));
}

}  // namespace skerry::network

// Tunnels: which ranges of pod addresses lead to which other nodes, and where those are reached.
//
// What a node's object says is the node's own claim. A range leads somewhere only if the cluster could have given it:
// cut from the cluster's pods like this node's own, and nobody else's. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::network {

// How pods' packets go between nodes.
enum class Backend {
  kVxlan,
  kRoutes,  // as they are to nodes on the same link, by VXLAN to others
  kWireGuard,
};
// "vxlan", "host-gw", "wireguard-native".
std::optional<Backend> backend_named(std::string_view name);

// Addresses and ranges: one, or one of each family with a comma.
struct RemoteNode {
  std::string name;
  std::string node_ip;
  std::string pod_cidr;
  std::string external_ip{};
  std::string zone{};
  std::string key{};  // WireGuard's public one, 32 bytes
  friend bool operator==(const RemoteNode&, const RemoteNode&) = default;
};

// What a node knows of its cluster.
struct Nodes {
  Backend backend = Backend::kVxlan;
  RemoteNode self{};
  std::string private_key{};         // WireGuard's; empty: there is none yet
  std::vector<RemoteNode> others{};  // the oldest first
};

struct Tunnel {
  std::vector<IpRange> pods;  // of the families that this node has too; the primary first
  std::vector<IpAddress> internal, external;
  std::string zone, key;
  bool lan_is_ambiguous = false;  // see mark_ambiguous_lans()
};

struct TunnelPlan {
  std::vector<Tunnel> tunnels;
  std::vector<std::string> refused;  // a line for each node that is not led to, and why
};

// One of each family, the primary first.
struct TunnelRanges {
  std::vector<IpRange> cluster;  // of all pods
  std::vector<IpRange> own;      // of this node's; it may lack the second family
  std::vector<IpRange> services;
};

// `nodes`: the oldest first; of two with one range, or one key, the older keeps it.
TunnelPlan plan_tunnels(const TunnelRanges& ranges, const std::vector<RemoteNode>& nodes,
                        const std::string& own_key = "");

// Where a node with the addresses `own`, in `zone`, sends to. Sites often have the same private addresses, so one on
// the link counts only within a zone. None: the two have no family in common.
IpAddress end_of(const Tunnel& tunnel, const std::vector<IpAddress>& own, const std::string& zone,
                 const std::function<bool(const IpAddress&)>& on_link);

// Does a node that has an external address also have one of the addresses `own`? It is at another site then.
bool is_used_at_other_site(const std::vector<Tunnel>& tunnels, const std::vector<IpAddress>& own);
// Two nodes of one zone with the same internal address and different external ones show that the zone spans sites with
// the same LAN range. An address in that range (taken to be a /24 or /64) does not count as on the link then.
void mark_ambiguous_lans(std::vector<Tunnel>& tunnels, const std::vector<IpAddress>& own, const std::string& zone);

std::vector<IpAddress> addresses_in(const std::string& list);  // none if it is no such list

// The hardware address of a tunnel's end, or of a pod. Derived from the range, so that no node can name another's.
std::string tunnel_mac(const IpRange& pods);
// What stands for that end in the route to `pods`.
IpAddress tunnel_hop(const IpRange& pods);

}  // namespace skerry::network

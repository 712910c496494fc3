// Host networks: the addresses and routes of the host that are not Skerry's, and how they collide with a cluster's
// ranges. Everything but read_host_networks() is pure.
#pragma once

#include <string>
#include <vector>

#include "net/podnet/links.h"
#include "net/podnet/tunnels.h"

namespace skerry::network {

struct HostNetwork {
  enum Kind : uint8_t { kAddress, kGateway, kRoute, kNameServer };
  Kind kind = kAddress;
  IpRange range;  // kAddress: the host's own address, with the prefix length of its subnet
  std::string link;
  std::string str() const;  // "the network 10.42.0.50/24 of eth0"
  // How to end an overlap with this network; `other_ranges` names the settings that a new cluster would change.
  std::string remedy(const std::string& other_ranges) const;
};

// Without loopback, the links and routes of any Skerry instance, default routes, and load balancers' addresses.
Result<std::vector<HostNetwork>> read_host_networks(Links& links);

// The first subnet or gateway that has addresses in common with `range`; null if there is none. Routes do not count:
// a running node may learn routes to the cluster's ranges by BGP.
const HostNetwork* find_overlap(const std::vector<HostNetwork>& networks, const IpRange& range);

// The first route to a part of `range`, or with `or_whole` to all of it; null if there is none.
const HostNetwork* find_route_into(const std::vector<HostNetwork>& networks, const IpRange& range, bool or_whole);

// The first overlap through which routing `range` to pods would cut the host off. A subnet that is wider than `range`
// only loses some of its addresses, unless the host's own address or a gateway is among them.
const HostNetwork* find_collision(const std::vector<HostNetwork>& networks, const IpRange& range);

// What a running node does about networks of the host that overlap the cluster's ranges.
struct Overlap {
  std::string message;          // the cause and the remedy; empty if nothing overlaps
  bool withdraws = false;       // the node's own pods give up their gateway and all tunnels
  std::vector<Tunnel> tunnels;  // those that stay
};
Overlap plan_around(const std::vector<HostNetwork>& networks, const TunnelRanges& ranges, Backend backend,
                    std::vector<Tunnel> tunnels);

// `preferred` if it is clear of `networks`, routes included, and of `taken`; otherwise the first private IPv4 /16 that
// is; `preferred` if none is.
IpRange pick_free_range(const std::vector<HostNetwork>& networks, const IpRange& preferred,
                        const std::vector<IpRange>& taken);

}  // namespace skerry::network

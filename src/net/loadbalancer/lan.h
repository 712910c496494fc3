// Lan: the machine's Ethernet links, as far as addresses of pools need them. Not thread-safe.
//
// An address that this node holds is on its link like any other, so the kernel answers ARP and NDP, also while Skerry
// does not run. It has no route, is nobody's source, and bears a metric by which its instance knows it again.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "net/podnet/netlink.h"

namespace skerry::balancer {

// A server's node and the server itself mark their addresses differently, so that neither removes the other's.
enum class Owner { kNode, kServer };

class Lan {
 public:
  static Result<Lan> open(const std::string& instance, Owner owner);

  struct Addresses {
    std::map<IpAddress, int> ours;                  // with their links
    std::vector<std::pair<IpRange, int>> networks;  // the machine's own addresses
    std::set<IpAddress> routers;                    // of its routes
    int link_to(const IpAddress& address) const;    // 0: it is on none of them, or is the machine's
  };
  Result<Addresses> look();
  // The kernel takes it away after `lifetime`; 0: never.
  Status put(const IpAddress& address, int link, seconds lifetime);
  Status remove(const IpAddress& address, int link);

 private:
  Lan(network::Netlink netlink, uint32_t mark) : netlink_(std::move(netlink)), mark_(mark) {}
  network::Netlink netlink_;
  uint32_t mark_;
};

// All that an instance left on the links.
Status remove_addresses(const std::string& instance);
Status remove_addresses(const std::string& instance, Owner owner);

}  // namespace skerry::balancer

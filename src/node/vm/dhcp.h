// A DHCPv4 server for one guest with one fixed address (RFC 2131). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::vm {

// The address of the pod's end of the guest's link.
inline constexpr IpAddress kDhcpServer = IpAddress::v4(0xa9fe0201);  // 169.254.2.1

struct Lease {
  IpRange address;  // The guest's, with the length of its subnet.
  IpAddress router;
  int mtu = 0;
  std::string hostname;
  std::vector<IpAddress> name_servers;
  std::vector<std::string> search_domains;
};

// Returns a subnet and a router that any guest accepts. Some CNI plugins give a pod a /32 and a gateway outside it.
// Which ones the guest uses does not matter, because the pod answers every ARP request.
Lease lease_for(const IpRange& pod_address, const IpAddress& pod_gateway);

struct DhcpReply {
  std::string packet;
  bool is_broadcast = true;  // Otherwise it goes to the guest's address.
};

// `request` is a UDP payload from the guest, and can be anything.
std::optional<DhcpReply> answer_dhcp(std::string_view request, const Lease& lease);

}  // namespace skerry::vm

// Keeps the node's addresses usable inside the machine after a DHCP client has removed them.
//
// Probes, the endpoints of the API and of pods on the host network, and open connections all use the node's address. A
// local route keeps it reachable. Unlike an address, other programs do not see such a route, and it is not announced to
// the LAN.
#pragma once

#include <string>
#include <vector>

#include "net/podnet/links.h"

namespace skerry::network {

// Holds those of the addresses to whose subnet the host is not connected, and releases all others. In a subnet of the
// host, the address is either present or may belong to another machine. With `link`, only the subnets of that interface
// count. `run_dir` has the record, which outlives a crash.
Status hold_missing_addresses(const std::string& run_dir, std::vector<IpAddress> addresses, int link = 0);

bool is_address_held(const std::string& run_dir, const IpAddress& address);

}  // namespace skerry::network

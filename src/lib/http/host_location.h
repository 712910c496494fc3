// Where a host is, as seen from this one.
#pragma once

#include <string>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::http {

// Blocks while a name is looked up. Empty if it does not resolve.
std::vector<IpAddress> addresses_of_host(const std::string& host);

enum class HostLocation {
  kOnLink,     // on the subnet of one of this host's interfaces
  kPrivate,    // at a private address on another subnet
  kElsewhere,  // at a public address, or its name does not resolve
};
// Does not block.
HostLocation locate_host(const std::vector<IpAddress>& addresses);

}  // namespace skerry::http

// The host's addresses on its LANs.
#pragma once

#include <cstdint>
#include <vector>

#include "lib/resolver/address.h"

namespace skerry::resolver {

struct InterfaceAddress {
  IpAddress ip;
  uint32_t index = 0;
  bool multicast = false;
};

// Of the interfaces that are up, except loopback and those that lead to containers, which must not be able to answer
// for a host of the LAN.
std::vector<InterfaceAddress> lan_addresses();

}  // namespace skerry::resolver

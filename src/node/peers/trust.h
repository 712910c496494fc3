// Who is a neighbour, and whose certificate is believed. Pure, but for own_networks().
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::neighbours {

struct Neighbour {
  std::string name;
  IpAddress address;
  uint16_t port = 10250;
};

struct Credentials {
  std::string cert_pem, key_pem;  // of this node's endpoint
  std::string authorities_pem;    // that sign those of all nodes; one or several
};

// How much older than this node's own a certificate may be that has expired.
inline constexpr std::chrono::days kMostBehind{45};

// The node that a certificate (PEM or DER) was issued to; Unauthorized if it is none of a node's endpoint in this
// cluster. Nobody renews certificates while the server is away, so one that has expired still counts as long as this
// node's own is not much newer: a site that is cut off grows old together, and a box that has left it falls behind.
Result<std::string> node_named_by(std::string_view certificate, const Credentials& own, WallTime now);

// The networks that this machine is directly connected to; not those of pods and tunnels.
std::vector<IpRange> own_networks();
bool is_within(const std::vector<IpRange>& networks, const IpAddress& address);
// The Node at its first address within `networks`; without an address if it has none there.
Neighbour as_neighbour(const Json& node, const std::vector<IpRange>& networks);

}  // namespace skerry::neighbours

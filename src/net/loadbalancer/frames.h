// What a node puts on a link for the addresses of pools: heartbeats, and the news that an address is here now. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"

namespace skerry::balancer {

inline constexpr uint16_t kHeartbeatEtherType = 0x88b5;  // IEEE 802's for local use
inline constexpr milliseconds kLongestHold{10000};

// "skLB", 1; hold, 16 bits; the name and then each address, each after a byte with its size; a zero byte.
// A further byte of 1 means `standby`. Ethernet pads with zeros, and earlier releases ignore the byte.
struct Heartbeat {
  std::string node;
  milliseconds hold{0};  // for so long it counts; 0: the addresses are given up
  std::vector<IpAddress> addresses{};
  bool standby = false;  // The sender holds an address only while no sender without this flag can.
  bool operator==(const Heartbeat&) const = default;
};
// As many frames as its addresses need, and at least one.
std::vector<std::string> write_heartbeat(const Heartbeat& beat);
std::optional<Heartbeat> parse_heartbeat(std::string_view frame);

// What follows the Ethernet header of a gratuitous ARP request (RFC 5227), or of a neighbour advertisement to all
// nodes (RFC 4861, 7.2.6). `mac`: six bytes.
std::string write_arrival(const IpAddress& address, std::string_view mac);

}  // namespace skerry::balancer

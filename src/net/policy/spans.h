// Spans of addresses and of ports. Each kind lies on one line: IPv6 behind IPv4; UDP's ports behind TCP's.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::policy {

template <class Point>
struct Span {
  Point from, to;  // `to` is the first that is not in it
  bool contains(const Point& point) const { return from <= point && point < to; }
  auto operator<=>(const Span&) const = default;
};

using Addresses = std::vector<Span<IpAddress>>;
Span<IpAddress> span_of(const IpRange& range);
Span<IpAddress> all_addresses();
IpAddress first_ipv6_address();
// In order, and none touches another.
Addresses merged(Addresses spans);
Addresses without(Addresses spans, Addresses holes);

// A protocol and a port of it.
using Port = uint32_t;
using Ports = std::vector<Span<Port>>;
inline constexpr Port kPortsOfProtocol = 1 << 16;
inline constexpr Port kTcp = 0, kUdp = kPortsOfProtocol, kSctp = 2 * kPortsOfProtocol;  // their ports 0
inline constexpr Port kOtherProtocols = 3 * kPortsOfProtocol;                           // all are one port
inline constexpr Span<Port> kAllPorts{0, kOtherProtocols + 1};
inline Port protocol_of(Port port) { return port - port % kPortsOfProtocol; }
// "TCP", "UDP", "SCTP"; kOtherProtocols for all else.
Port protocol_named(std::string_view name);

template <class Point>
bool covers(const std::vector<Span<Point>>& spans, const Point& point) {
  return std::ranges::any_of(spans, [&](const Span<Point>& span) { return span.contains(point); });
}

}  // namespace skerry::policy

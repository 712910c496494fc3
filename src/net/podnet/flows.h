// UDP has no end: a client that keeps sending from one port stays with whom it was led to first, or with nobody, for as
// long as the kernel tracks its flow.
#pragma once

#include <functional>

#include "lib/base/ip_address.h"
#include "net/podnet/netlink.h"

namespace skerry::network {

struct FlowEnd {
  IpAddress ip;
  uint16_t port = 0;
};

// Makes the kernel forget the flows of UDP that are stale, by where they are sent and where they arrive. `netlink`: of
// NETLINK_NETFILTER.
Status end_udp_flows(Netlink& netlink, const std::function<bool(FlowEnd asked, FlowEnd reached)>& is_stale);

}  // namespace skerry::network

// UDP has no end: a client that keeps sending from one port would stay with a backend that is gone, or with nobody,
// for as long as the kernel tracks its flow.
#pragma once

#include <map>
#include <set>

#include "net/podnet/netlink.h"
#include "net/proxy/frontend.h"

namespace skerry::proxy {

// Address and port of frontends, with where they lead now.
using UdpTargets = std::map<Backend, std::set<Backend>>;

// Makes the kernel forget the flows to them that lead elsewhere. `netlink`: of NETLINK_NETFILTER.
Status end_stale_flows(network::Netlink& netlink, const UdpTargets& targets);

}  // namespace skerry::proxy

#include "net/proxy/stale_flows.h"

#include "net/podnet/flows.h"

namespace skerry::proxy {

Status end_stale_flows(network::Netlink& netlink, const UdpTargets& targets) {
  return network::end_udp_flows(netlink, [&](network::FlowEnd to, network::FlowEnd from) {
    const Backend asked{to.ip, to.port}, reached{from.ip, from.port};
    auto target = targets.find(asked);
    if (target == targets.end()) target = targets.find({asked.ip.first_of(0), asked.port});  // a node port
    if (target == targets.end()) return false;
    return target->second.empty() ? reached != asked : !target->second.contains(reached);
  });
}

}  // namespace skerry::proxy

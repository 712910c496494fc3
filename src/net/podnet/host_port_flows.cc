#include "net/podnet/host_port_flows.h"

#include <algorithm>

#include "lib/base/log.h"
#include "net/podnet/flows.h"

namespace skerry::network {

void end_host_port_flows(Netlink& netfilter, Links& links, const PodPorts& ports, bool is_served) {
  if (std::ranges::count(ports.ports, "UDP", &HostPort::protocol) == 0) return;
  const std::vector<LinkAddress> own = links.own_addresses().value_or(std::vector<LinkAddress>());
  const auto is_for_port = [&](const FlowEnd& asked, const HostPort& port) {
    if (port.protocol != "UDP" || port.host_port != asked.port) return false;
    if (const auto only = IpAddress::parse(port.host_ip); only && *only != only->first_of(0)) return *only == asked.ip;
    return std::ranges::any_of(own, [&](const LinkAddress& address) { return address.range.address == asked.ip; });
  };
  const Status ended = end_udp_flows(netfilter, [&](FlowEnd asked, FlowEnd reached) {
    return std::ranges::any_of(ports.ports, std::bind_front(is_for_port, asked)) &&
           (std::ranges::count(ports.pod, reached.ip) > 0) != is_served;
  });
  if (!ended) LOG_WARN("network", "cannot delete the UDP conntrack entries of a host port: " << ended.error().message);
}

}  // namespace skerry::network

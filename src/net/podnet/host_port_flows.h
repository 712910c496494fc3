// Makes clients that keep sending to a UDP host port follow its pod (flows.h).
#pragma once

#include "net/podnet/links.h"
#include "net/podnet/pod_rules.h"

namespace skerry::network {

// Call it after the rules have changed. It ends the flows that miss a pod that serves the ports, or reach one that does
// not.
void end_host_port_flows(Netlink& netfilter, Links& links, const PodPorts& ports, bool is_served);

}  // namespace skerry::network

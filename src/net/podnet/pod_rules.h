// The nftables table of the pod network: masquerade, host ports, forwarded addresses, and what guards the tunnels.
// Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "net/podnet/between_nodes.h"
#include "net/podnet/nftables.h"
#include "net/podnet/pod_network.h"

namespace skerry::network {

struct PodPorts {
  std::vector<IpAddress> pod;
  std::vector<HostPort> ports;
};

using Translations = std::map<IpAddress, IpAddress>;  // what comes from outside for the first goes to the second

// `host_ports`: by pod uid.
Table pod_rules(const std::string& instance, const Ways& ways, const std::map<std::string, PodPorts>& host_ports,
                const Translations& translations);

}  // namespace skerry::network

#include "node/preflight/host_ranges.h"

#include "lib/os/files.h"
#include "lib/resolver/host_files.h"

namespace skerry::app {

std::vector<network::HostNetwork> networks_of_host() {
  auto links = network::Links::open();
  if (!links) return {};
  return network::read_host_networks(*links).value_or(std::vector<network::HostNetwork>());
}

std::vector<network::HostNetwork> with_name_servers(std::vector<network::HostNetwork> networks,
                                                    const std::string& resolv_conf) {
  for (const resolver::Address& server :
       resolver::ResolvConf::parse(os::read_file(resolv_conf, 1 << 20).value_or("")).servers)
    networks.push_back({network::HostNetwork::kNameServer, IpRange(server.ip), ""});
  return networks;
}

Status check_host_is_outside(const std::vector<IpRange>& pods, const std::vector<IpRange>& services,
                             const std::string& resolv_conf) {
  const std::vector<network::HostNetwork> of_host = networks_of_host();
  for (const bool of_pods : {true, false}) {
    const auto networks = of_pods ? with_name_servers(of_host, resolv_conf) : of_host;
    for (const IpRange& range : of_pods ? pods : services) {
      const network::HostNetwork* network = network::find_overlap(networks, range);
      // A host without a default route has one to the whole range of Services on purpose.
      if (network == nullptr) network = network::find_route_into(networks, range, of_pods);
      if (network == nullptr) continue;
      return Error(Reason::kBadRequest,
                   (of_pods ? "cluster-cidr: " : "service-cidr: ") + range.str() + " overlaps " + network->str() +
                       ", which this host would no longer reach. " +
                       network->remedy("a cluster-cidr and a service-cidr that no node's network overlaps"));
    }
  }
  return {};
}

}  // namespace skerry::app

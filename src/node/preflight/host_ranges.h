// Compares the cluster's address ranges with the networks that this host uses.
#pragma once

#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "net/podnet/host_networks.h"

namespace skerry::app {

// Returns an empty list if the networks cannot be read.
std::vector<network::HostNetwork> networks_of_host();
// Adds the name servers in the file `resolv_conf`. They count only against the pods' range, because a host may use the
// cluster's DNS on purpose.
std::vector<network::HostNetwork> with_name_servers(std::vector<network::HostNetwork> networks,
                                                    const std::string& resolv_conf);

// BadRequest, with the cause and the remedy, if a range overlaps a network, a route or a name server of this host.
Status check_host_is_outside(const std::vector<IpRange>& pods, const std::vector<IpRange>& services,
                             const std::string& resolv_conf);

}  // namespace skerry::app

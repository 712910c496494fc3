// The cluster-wide settings that a server sends to a joining node (GET /v1-skerry/config).
#pragma once

#include <string>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::api {

struct ClusterConfig {
  // One of each family that the cluster has, in the same order. Never empty.
  std::vector<IpRange> cluster_cidrs = {{IpAddress::v4(0x0a2a0000), 16}};
  std::vector<IpRange> service_cidrs = {{IpAddress::v4(0x0a2b0000), 16}};
  std::vector<IpAddress> cluster_dns = {IpAddress::v4(0x0a2b000a)};
  std::string cluster_domain = "cluster.local";
};

}  // namespace skerry::api

// A PodNetwork whose pods get their links from CNI plugins, which also see to the ways between nodes
// (docs/networking/pod-network.md).
#pragma once

#include "net/podnet/pod_network.h"

namespace skerry::cni {

struct Folders {
  std::string configurations;
  std::vector<std::string> programs;
};

// It is there before any configuration: the pods that install one need Services.
Result<std::unique_ptr<network::PodNetwork>> make_external_network(const network::PodNetworkConfig& config,
                                                                   Folders folders);

}  // namespace skerry::cni

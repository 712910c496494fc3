// Admit: may this pod run on this node? Asked once, before anything of it is started. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "kube/api/pod.h"
#include "lib/json/json.h"
#include "node/common/qos.h"
#include "node/pods/pod_status.h"

namespace skerry::agent {

struct NodeRoom {
  int64_t cpu_milli = 0, memory_bytes = 0, ephemeral_bytes = 0;  // allocatable; 0: not looked at
  int64_t pods = 110;
  MachineMemory machine{};
};

// What a pod takes of its node.
struct PodShare {
  using Port = std::tuple<int64_t, std::string, std::string>;  // port, protocol, host ip
  api::ResourceAmounts requests;
  std::set<Port> host_ports;
  bool limits_storage = false;
};
PodShare share_of(const Json& pod);

// A line in a pod may take some KB of its node: a container its back-offs, probes and part of the status, a volume its
// mounts, a token its request and renewal, a port of the host a rule that packets pass. Whoever may make one pod does
// not get all of the node for it. References: node/sync/references.h.
inline constexpr size_t kMostContainersOfPod = 500, kMostVolumesOfPod = 1000, kMostTokensOfPod = 100,
                        kMostHostPortsOfPod = 1000;

// `share` is the pod's own, `others` are those of the pods that have been admitted and have not ended. `node` may be
// null (then labels are not looked at).
std::optional<PodFailure> refuse(const Json& pod, const PodShare& share, const Json& node, const NodeRoom& room,
                                 const std::vector<const PodShare*>& others);

}  // namespace skerry::agent

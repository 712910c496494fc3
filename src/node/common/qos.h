// From what a pod asks for to the weights and limits of its control groups, by Kubernetes' rules. Pure.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct MachineMemory {
  int64_t bytes = 0;
  int64_t swap_bytes = 0;  // what pods may use of it
};

// Static, or of a system priority class: never evicted, refused for pressure or swapped, and is stopped last.
bool is_critical(const Json& pod);

int64_t cpu_shares_of(int64_t cpu_milli);

// Below the runtime's group of pods: "burstable/pod<uid>" and so on.
std::string cgroup_parent(const Json& pod);
runtime::Resources pod_resources(const Json& pod);
runtime::Resources container_resources(const Json& pod, const Json& container, const MachineMemory& machine);

}  // namespace skerry::agent

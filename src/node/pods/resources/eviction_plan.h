// Which pod has to go, and which may not come, with Kubernetes' order and words. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/common/disk_use.h"
#include "node/common/thresholds.h"
#include "node/pods/pod_status.h"

namespace skerry::agent {

// The node stops a pod of its own accord.
struct StopRequest {
  PodFailure why;
  int64_t max_grace_s = 1;
  bool temporary = false;  // the pod has not failed: it starts again when the request is withdrawn, or the agent starts
  bool clears = false;     // its containers, logs and emptyDirs are removed
  bool own_fault = false;  // no DisruptionTarget: it counts against a Job
};

// Whether a stop can be temporary. A pod that has started and must not restart fails instead, because its exit code 0
// would otherwise complete its Job.
bool may_resume(const Json& pod, bool is_running);

// A pod, with regard to what is short.
struct Consumer {
  std::string uid;
  int64_t priority = 0, request = 0, use = 0;
  bool ended = false;
  int64_t fresh = 0;  // of `use` of the disk: what was written in the last minutes
};
const char* resource_name(Scarce what);
// Of the disk, who is filling it goes before who has long had more. Null where nobody's going would help.
const Consumer* choose_to_evict(const std::vector<Consumer>& pods, const Shortage& shortage);
// `use`: by the names of its containers.
std::string eviction_message(const Json& pod, const Shortage& shortage, const std::map<std::string, int64_t>& use);

bool has_storage_limits(const Json& pod);
// The message, if it has more on the disk than it may.
std::optional<std::string> beyond_storage_limits(const Json& pod, PodDiskUse use);

std::optional<PodFailure> refuse_under_pressure(const Json& pod, const NodePressure& pressure);

}  // namespace skerry::agent

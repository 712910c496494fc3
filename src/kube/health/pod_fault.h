// Why a pod does not run, read from its status. Pure.
//
// The words do not change while the fault lasts: a container in a crash loop has the same fault whether it is running,
// has just exited or is backing off. So those who store or send a fault do not write at each restart.
#pragma once

#include <optional>
#include <string>

#include "kube/api/object.h"
#include "kube/health/reasons.h"
#include "lib/base/clock.h"

namespace skerry::health {

struct PodFault {
  std::string reason{};
  std::string message{};    // "container db exited with code 1"
  std::string container{};  // set if its log may explain the fault
  bool is_running = false;  // it runs again, so that is its previous log
  // When the fault ends if the pod does not change.
  std::optional<WallTime> until{};
};

// Nothing for a pod that runs, is starting normally, has completed, is being deleted or has `skerry.io/health: ignore`.
std::optional<PodFault> pod_fault(const Json& pod, WallTime now);

// The same without a clock, so it misses a pull in progress and a container that runs between two crashes.
inline std::optional<PodFault> pod_fault(const Json& pod) { return pod_fault(pod, WallTime()); }

// True only if the pod is ready and none of its containers has restarted. It does not parse the pod.
bool is_plainly_healthy(const api::Object& pod);

}  // namespace skerry::health

// The causes of pods, Deployments and Services.
#pragma once

#include <optional>

#include "kube/health/cause.h"

namespace skerry::health {

// How long a pod may take to become ready after its creation, or to disappear after its grace period.
inline constexpr seconds kPodGrace{120};

struct PodVerdict {
  std::optional<Cause> cause{};
  bool should_run = true;             // False for a placeholder, and for a pod that has ended and needs no attention.
  bool is_ready = false;              // It is never true during a crash loop.
  std::optional<WallTime> recheck{};  // When the verdict changes if the pod does not.
};
// If `node_is_down`, the pod's status is stale: it does not count as ready, and the cause is the node's.
PodVerdict judge_pod(const Json& pod, WallTime now, bool node_is_down = false);

// A pod that a quota or an admission rule rejects does not exist, so only its Deployment shows that.
std::optional<Cause> deployment_cause(const Json& deployment);
std::optional<Cause> service_cause(const Json& service);

}  // namespace skerry::health

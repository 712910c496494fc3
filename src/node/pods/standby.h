// A standby pod (kube/api/standby.h) never runs. It makes the node keep the images and objects that a CronJob needs
// while the server is unreachable, or that a rollout is about to need.
#pragma once

#include "node/common/thresholds.h"
#include "node/pods/container_starter.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

// Starts to pull the pod's missing images, and returns the status to report.
Json sync_standby_pod(PodSync& sync, ContainerStarter& starter, const NodePressure& pressure);

}  // namespace skerry::agent

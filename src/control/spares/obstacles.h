// What keeps a spare awake, apart from a lack of capacity. Pure. Each function returns a reason, or "" if it has none.
#pragma once

#include <string>

#include "control/spares/cluster.h"

namespace skerry::spares {

// These reasons also wake a node that sleeps.
std::string duty_of(const Json& node, const Cluster& cluster);
// Why the pod may not be evicted, by the rules of the cluster autoscaler.
std::string pod_obstacle(const Json& pod, const Cluster& cluster);
std::string budget_obstacle(const Json& pod, const Cluster& cluster);

}  // namespace skerry::spares

// What keeps a spare awake, apart from a lack of capacity. Pure. Each function returns a reason, or "" if it has none.
#pragma once

#include <string>

#include "control/spares/cluster.h"

namespace skerry::spares {

// The start of a text that a user or a node has written, in whole characters.
std::string excerpt(std::string text, size_t most_bytes);
// The hosts in the list of `skerry member list`: IP addresses, or the first labels of DNS names.
std::set<std::string> hosts_of_members(const Json& members);

// These reasons also wake a node that sleeps.
std::string duty_of(const Json& node, const Cluster& cluster);
// Why the pod may not be evicted, by the rules of the cluster autoscaler.
std::string pod_obstacle(const Json& pod, const Cluster& cluster);
std::string budget_obstacle(const Json& pod, const Cluster& cluster);
// Whether it is left to finish, because an eviction would lose its work and count as a failure of its Job.
bool runs_to_completion(const api::Object& pod);

}  // namespace skerry::spares

// Which pods may be evicted for a better spread. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::rebalancer {

// A ReplicaSet or StatefulSet.
struct Workload {
  // Whether it has all its pods, and all are ready and available.
  bool is_complete() const;
  // Whether a replacement would be made from the same template as its pods, and be placed by the scheduler.
  bool replaces_in_kind() const;

  api::ObjectPtr owner{};
  std::vector<api::ObjectPtr> pods{};  // those that have not ended
  bool is_in_rollout = false;          // Another ReplicaSet of the same controller has pods.
};
using Workloads = std::map<std::string, Workload>;  // by the owner's UID

// Only the workloads that have pods.
Workloads group_pods(const std::vector<api::ObjectPtr>& owners, const std::vector<api::ObjectPtr>& pods);

// False for a pod with local data, and for one that must not be restarted for so small a gain.
bool is_movable(const Json& pod);

}  // namespace skerry::rebalancer

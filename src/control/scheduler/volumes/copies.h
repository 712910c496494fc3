// Where a pod can use a synchronously replicated volume (kube/api/replication.h). Pure.
#pragma once

#include <set>
#include <string>

#include "kube/api/replication.h"

namespace skerry::scheduler {

struct CopyNodes {
  std::set<std::string> with_data{};  // These may mount the volume.
  std::set<std::string> in_use{};  // If it is not empty, the pod has to join the volume's other pods on one of these.
  std::string primary{};           // It is preferred, because it needs no takeover.
};

// `users` are the nodes of the volume's other pods. A pod on a node without the data is fenced and does not count.
CopyNodes copy_nodes(const api::replication::Record& record, const std::set<std::string>& users);

// Why the pod cannot use the volume on this node, or null.
const char* copy_refusal(const CopyNodes& nodes, const std::string& node);

}  // namespace skerry::scheduler

// volume_manager_total_volumes: how many volumes the pods of this node need, and how many of them are mounted. Pure.
#pragma once

#include <vector>

#include "lib/base/exposition.h"
#include "node/kubelet/stats/reading.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

// A pod's volumes count as mounted while it has a ready sandbox, which is created only after all of them.
void write_volume_counts(Exposition& out, const std::vector<Json>& pods, const NodeReading& node, const Lookup& lookup);

}  // namespace skerry::agent

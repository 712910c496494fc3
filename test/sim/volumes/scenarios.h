// Scenarios with one known fault each, whose cost or duration can therefore be checked.
#pragma once

#include "sim/volumes/cluster.h"

namespace skerry::volume_sim {

// Runs a random one on a cluster that has settled with its pod on `primary`.
void run_scenario(Cluster& cluster, Machine& primary);

}  // namespace skerry::volume_sim

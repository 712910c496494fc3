// A storm: random faults of all kinds, several at a time, while the pod writes and moves.
#pragma once

#include "sim/volumes/cluster.h"

namespace skerry::volume_sim {

// Some faults still last when it returns.
void run_storm(Cluster& cluster);

}  // namespace skerry::volume_sim

// Judges what Skerry would do with a cluster's objects. Pure.
#pragma once

#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/report.h"

namespace skerry::migrate {

// The objects that have no finding of their own are counted in one finding for each resource.
Findings assess_cluster(const ClusterFacts& cluster);

}  // namespace skerry::migrate

// Judges the Ingresses that the built-in ingress would serve, with its own translation. Pure.
#pragma once

#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/report.h"

namespace skerry::migrate {

// Returns nothing for an Ingress that works as it is, or whose controller stays.
Findings assess_ingresses(const ClusterFacts& cluster);

}  // namespace skerry::migrate

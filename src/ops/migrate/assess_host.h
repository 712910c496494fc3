// Judges this host's k3s installation. Pure.
#pragma once

#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/host_facts.h"
#include "ops/migrate/report.h"

namespace skerry::migrate {

// The hosts of the cluster's other nodes are reported as not checked.
Findings assess_host(const HostFacts& host, const ClusterFacts& cluster);

}  // namespace skerry::migrate

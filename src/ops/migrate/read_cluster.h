// Reads all objects that a cluster stores, except events, with GET requests and in pages.
#pragma once

#include "kube/kubeconfig/rest_config.h"
#include "lib/base/clock.h"
#include "ops/migrate/cluster_facts.h"

namespace skerry::migrate {

// Failures are recorded in the result. Each resource is read at its own revision. Aggregated APIs are asked only for
// discovery, because their objects are not in the cluster's datastore.
ClusterFacts read_cluster(const kubeconfig::RestConfig& config, const Clock& clock);

}  // namespace skerry::migrate

// Judges one object with the API's own decoding and validation. Pure.
#pragma once

#include "kube/api/resource.h"
#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/report.h"

namespace skerry::migrate {

// Returns nothing if the object works as it is.
Findings assess_object(const ClusterFacts& cluster, const api::Resource& row, const api::Object& object);

}  // namespace skerry::migrate

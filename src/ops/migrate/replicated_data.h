// Finds operators that record in their objects which copy of some data is current. A rollback gives them the record
// from before the migration, so that they could prefer an outdated copy. Pure.
#pragma once

#include <string>

#include "ops/migrate/cluster_facts.h"

namespace skerry::migrate {

// Returns one such object, such as "Cluster shop/db", or "". It is of a well-known kind, or it is a custom resource
// that owns several long-running pods with claims.
std::string find_replicated_data(const ClusterFacts& cluster);

}  // namespace skerry::migrate

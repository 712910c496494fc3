// Workloads: whether those that had a ready pod on a node are as available as before its drain.
//
// It counts the pods that are not ready, so that a workload may be scaled down, replaced or deleted meanwhile.
#pragma once

#include <string>

#include "kube/client/client.h"

namespace skerry::upgrade {

// Adds to `counts` how many pods each of them lacks now, by "KIND NAMESPACE/NAME". Earlier entries stay.
Result<Json> record_workloads(client::Client& client, const std::string& node, Json counts);
// Returns one that lacks more pods than `counts` has, or an empty string.
Result<std::string> find_worse_workload(client::Client& client, const Json& counts);

}  // namespace skerry::upgrade

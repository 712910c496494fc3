// What the provisioner of local-path decides (kube/api/local_path.h). Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// A volume that is deleted before its claim stays until its policy has been followed.
inline constexpr const char* kLocalPathFinalizer = "skerry.io/local-path";

Json local_path_class();
// The PersistentVolume for a claim, or why there can be none. `node` is the one that was selected, or null. The
// caller resolves the claim's data source (data_source.h).
Result<Json> local_path_volume(const Json& claim, const Json& storage_class, const Json& node);

struct ReclaimPlan {
  Json annotations = Json::object();  // a merge patch for those of the Node
  std::vector<Json> finished;         // volumes that may leave the API
  std::vector<Json> stranded;         // those that wait for a node which is not in the cluster
};
// `volumes`: those of this node whose claim is not there. `node` may be null.
ReclaimPlan plan_reclaim(const Json& node, const std::vector<Json>& volumes);

}  // namespace skerry::controllers

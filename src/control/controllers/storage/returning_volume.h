// The PersistentVolume of a swap that the datastore has forgotten (kube/api/volume_generation.h). Pure.
//
// Only the names of the volume and of its node come from a node's report. Both results are Released and retained, until
// VolumeSwap gives them to the claim.
#pragma once

#include <string>
#include <vector>

#include "kube/api/volume_generation.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// Builds it as its provisioner did, except that no node may create it empty.
// A synchronous volume also gets a copy on each node that has it according to `reports`.
Result<Json> rebuilt_volume(const std::string& name, const Json& claim, const Json& storage_class, const Json& node,
                            const std::vector<api::volume_generation::SavedVolume>& reports, WallTime now);
// For one that the datastore still has. Fails unless it was made for this claim.
Result<Json> returning_volume(Json volume, const Json& claim);

}  // namespace skerry::controllers

// The add-on that serves the VolumeSnapshot API and claims with a data source, for the built-in classes.
#pragma once

#include <memory>
#include <vector>

#include "kube/client/add_on.h"

namespace skerry::controllers {

// The first kSnapshotWakingKinds are those whose objects can be a reason to make the add-on.
std::vector<api::Gvr> volume_snapshot_kinds();
inline constexpr size_t kSnapshotWakingKinds = 3;
bool needs_snapshot_controller(const api::Object& object);

Result<std::unique_ptr<client::AddOn>> make_snapshot_controller(client::AddOnContext& context);

}  // namespace skerry::controllers

// The order in which a container's volumes are mounted, so that none hides another.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {

// Returns the mounts, each after those that contain it. Their container paths are as the container resolves them:
// clean, and through the symbolic links of the image at `rootfs`.
//
// Of two mounts at one place the later one is visible, as with containerd. That is Invalid if the hidden one is
// writable and outlives the pod, because what is meant for it would be lost.
Result<std::vector<Mount>> order_mounts(std::vector<Mount> mounts, const std::string& rootfs);

// Whether it is a /dev whose submounts would propagate to the host.
bool is_shared_dev(const Mount& mount);

}  // namespace skerry::runtime

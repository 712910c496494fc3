// The volumes that an image declares with VOLUME. Each is a writable directory that lives as long as its container.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {

// Returns the `declared` paths that need a volume, absolute and sorted. A path at or below one of the pod's `mounted`
// paths needs none: it would hide the pod's volume, and data meant for that volume would be lost with the container.
std::vector<std::string> uncovered_volume_paths(const std::vector<std::string>& declared,
                                                const std::vector<std::string>& mounted);

// Creates the volumes below `directory`, with the files, owner and mode that the mounted `rootfs` has at their paths.
// A path that the image lacks gives an empty directory that belongs to `root_id`.
Result<std::vector<Mount>> create_declared_volumes(const std::vector<std::string>& declared,
                                                   const std::vector<Mount>& pod_mounts, const std::string& rootfs,
                                                   const std::string& directory, uint32_t root_id);

}  // namespace skerry::runtime

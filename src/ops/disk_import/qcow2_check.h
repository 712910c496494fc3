// Detects a truncated qcow2 image. QEMU would boot one, and give the guest zeros for the missing clusters.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "lib/base/result.h"

namespace skerry::disk_import {

// Returns exactly `size` bytes.
using ReadAt = std::function<Result<std::string>(uint64_t offset, size_t size)>;

// Invalid if a table or a cluster of the image lies beyond `file_size`, or if QEMU has marked the image as corrupt.
// The format does not record where in its last sector a compressed cluster ends, so a cut within that sector passes.
// The clusters of internal snapshots are not checked.
Status check_qcow2_is_complete(const ReadAt& read, uint64_t file_size);

}  // namespace skerry::disk_import

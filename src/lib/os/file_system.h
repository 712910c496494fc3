// Properties of the file system that a directory is on.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// Returns false if readdir does not report the types of the entries in `directory`, as on XFS with ftype=0. overlayfs
// mounts such a file system, but then lists files that were deleted. The directory must not be empty.
bool reports_file_types(const std::string& directory);

bool is_mounted_noexec(const std::string& path);

// Clears noexec, nosuid and nodev on the bind mount at `target`. Its source keeps them.
Status clear_mount_restrictions(const std::string& target);

}  // namespace skerry::os

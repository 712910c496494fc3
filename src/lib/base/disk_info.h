// How full the file system is on which a folder lies.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry {

struct DiskInfo {
  uint64_t total = 0, available = 0;  // bytes; what only root may still take is not available
  uint64_t inodes = 0, inodes_free = 0;
};
Result<DiskInfo> disk_info(const std::string& path);
// For a directory that may not exist yet.
Result<DiskInfo> disk_of_nearest_directory(const std::string& path);

}  // namespace skerry

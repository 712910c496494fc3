#include "lib/base/disk_info.h"

#include <sys/statvfs.h>

#include <cerrno>
#include <filesystem>

namespace skerry {

Result<DiskInfo> disk_info(const std::string& path) {
  struct statvfs st {};
  if (::statvfs(path.c_str(), &st) != 0) return errno_error("statvfs " + path, errno);
  return DiskInfo{static_cast<uint64_t>(st.f_blocks) * st.f_frsize, static_cast<uint64_t>(st.f_bavail) * st.f_frsize,
                  st.f_files, st.f_ffree};
}

Result<DiskInfo> disk_of_nearest_directory(const std::string& path) {
  std::filesystem::path nearest = path;
  std::error_code ignored;
  while (!std::filesystem::is_directory(nearest, ignored) && nearest.has_relative_path())
    nearest = nearest.parent_path();
  return disk_info(nearest);
}

}  // namespace skerry

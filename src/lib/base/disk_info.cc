#include "lib/base/disk_info.h"

#include <sys/statvfs.h>

#include <cerrno>

namespace skerry {

Result<DiskInfo> disk_info(const std::string& path) {
  struct statvfs st {};
  if (::statvfs(path.c_str(), &st) != 0) return errno_error("statvfs " + path, errno);
  return DiskInfo{static_cast<uint64_t>(st.f_blocks) * st.f_frsize, static_cast<uint64_t>(st.f_bavail) * st.f_frsize,
                  st.f_files, st.f_ffree};
}

}  // namespace skerry

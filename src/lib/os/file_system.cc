#include "lib/os/file_system.h"

#include <dirent.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <string_view>

namespace skerry::os {

bool reports_file_types(const std::string& directory) {
  DIR* listing = opendir(directory.c_str());
  if (listing == nullptr) return true;
  bool reported = true;
  while (const dirent* entry = readdir(listing)) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;  // These have a type on every file system.
    reported = entry->d_type != DT_UNKNOWN;
    break;
  }
  closedir(listing);
  return reported;
}

bool is_mounted_noexec(const std::string& path) {
  struct statvfs fs {};
  return statvfs(path.c_str(), &fs) == 0 && (fs.f_flag & ST_NOEXEC) != 0;
}

Status clear_mount_restrictions(const std::string& target) {
  struct statvfs fs {};
  if (statvfs(target.c_str(), &fs) != 0) return errno_error("statvfs " + target, errno);
  if ((fs.f_flag & (ST_NOEXEC | ST_NOSUID | ST_NODEV)) == 0) return {};
  if (::mount(nullptr, target.c_str(), nullptr, MS_REMOUNT | MS_BIND, nullptr) != 0)
    return errno_error("remount " + target + " without noexec, nosuid and nodev", errno);
  return {};
}

}  // namespace skerry::os

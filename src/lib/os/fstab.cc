#include "lib/os/fstab.h"

#include <mntent.h>

#include <memory>

#include "lib/base/strings.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"

namespace skerry::os {

Status check_fstab_mounts(const std::string& directory) {
  const std::unique_ptr<FILE, int (*)(FILE*)> table(::setmntent("/etc/fstab", "re"), ::endmntent);
  const std::string real = real_path(directory) + "/";
  mntent entry{};
  char line[4096];
  while (table && ::getmntent_r(table.get(), &entry, line, sizeof line) != nullptr) {
    if (entry.mnt_dir[0] != '/') continue;
    // Other mount points are not looked at: one may belong to a file server that does not answer.
    const std::string point = clean_path(entry.mnt_dir);
    if (!real.starts_with(point + "/") && !(directory + "/").starts_with(point + "/")) continue;
    if (!is_mount_point(real_path(point)))
      return Error(Reason::kServiceUnavailable, directory + " is on " + point +
                                                    ", which /etc/fstab lists but is not mounted. Run `mount " + point +
                                                    "`, or remove that line from /etc/fstab");
  }
  return {};
}

}  // namespace skerry::os

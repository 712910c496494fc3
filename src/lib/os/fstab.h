// Disks that /etc/fstab lists. With `nofail`, the boot does not wait for them.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// Fails if `directory` belongs on such a disk, and that is not mounted. The message begins with the directory.
Status check_fstab_mounts(const std::string& directory);

}  // namespace skerry::os

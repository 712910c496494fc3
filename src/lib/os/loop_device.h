// Loop devices: a file as a disk.
#pragma once

#include <optional>
#include <string>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::os {

inline constexpr int kLoopBlockBytes = 4096;

// The kernel takes it away when it is neither open nor mounted any more.
struct LoopDevice {
  std::string path;
  Fd fd;
};

// Why this process can have none.
Status check_loop_devices();
Result<std::optional<LoopDevice>> find_loop_device(const std::string& file);
// The one it has, or else a new one. A file system may live on in another mount namespace after it was unmounted here,
// and to mount it through a second device would destroy it.
Result<LoopDevice> loop_device_for(const std::string& file);
// After its file has grown.
Status refresh_size(const LoopDevice& device);

}  // namespace skerry::os

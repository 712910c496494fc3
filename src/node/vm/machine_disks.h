// Decides which disks a machine has, and opens them. It runs in the machine's container.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "lib/os/fd.h"
#include "node/vm/launch_plan.h"

namespace skerry::vm {

struct MachineDisks {
  std::vector<AttachedDisk> attached;  // The boot disk comes first.
  std::vector<os::Fd> files;           // QEMU inherits these.
  uint64_t grow_boot_disk_to = 0;      // It is set if the boot disk has the image's size, in a larger volume.
};

// `log` prints a line for the user before a step that takes long.
Result<MachineDisks> open_machine_disks(const LaunchPlan& plan, const std::function<void(const std::string&)>& log);

}  // namespace skerry::vm

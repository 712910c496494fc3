// QEMU's command line. Disks and the monitor are passed as file descriptors, so it holds no path that a pod chose.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "node/vm/disk_format.h"
#include "node/vm/settings.h"

namespace skerry::vm {

using Arguments = std::vector<std::string>;

inline constexpr const char* kTapName = "tap0";

// Returns the options that load the node's UEFI firmware, or none for BIOS. The error says what to install.
Result<Arguments> firmware_arguments(const Settings& settings);

// Everything but the firmware, the disks and the monitor. The accelerator must not be kAny.
Arguments machine_arguments(const Settings& settings);

struct DiskFile {
  int fd = -1;
  DiskFormat format = DiskFormat::kRaw;
  bool is_block_device = false;
  bool read_only = false;
  bool direct = false;  // It has been opened with O_DIRECT.
};

struct AttachedDisk {
  std::string serial;  // Only letters, digits, "-" and "_" are used.
  DiskFile file;
  int overlay_fd = -1;  // If set, this qcow2 file takes the guest's writes.
};

// The first disk is the boot disk. Disk N has the node name "diskN". Invalid if the bus has too few ports.
Result<Arguments> disk_arguments(const std::vector<AttachedDisk>& disks, DiskBus bus, Board board);

// QEMU then waits for the command "cont".
Arguments monitor_arguments(int socket);

}  // namespace skerry::vm

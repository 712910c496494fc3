// What the node tells a machine's launcher. It is the launcher's one argument, as JSON.
//
// After the executable has been replaced, an older node can start a newer launcher, so keys keep their meaning.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/vm/dhcp.h"
#include "node/vm/qemu_command.h"

namespace skerry::vm {

// Where a pod mounts volumes for its machine.
inline constexpr const char* kBootDiskPath = "/disk";
inline constexpr const char* kMoreDisksPrefix = "/disks/";
inline constexpr const char* kCloudInitPath = "/cloud-init";

inline constexpr const char* kLauncherCommand = "vm-launcher";
inline constexpr const char* kTerminationLog = "/dev/termination-log";

struct DiskVolume {
  std::string path;  // A directory with a disk file, a file, or a block device.
  bool read_only = false;
  uint64_t capacity = 0;  // Of its claim or emptyDir, in bytes; 0 if it has none.
};

struct LaunchPlan {
  bool is_import = false;  // Nothing else is set then.
  Arguments qemu;          // The program, and its options without the disks and the monitor.
  DiskBus disk_bus = DiskBus::kVirtio;
  Board board = Board::kQ35;
  std::string image_path;  // Empty if the container has no image.
  std::vector<DiskVolume> volumes;
  std::string instance_id;  // For cloud-init. If it is empty, the machine gets no cloud-init data.
  std::string mac;
  Lease lease;
};

std::string encode_plan(const LaunchPlan& plan);
Result<LaunchPlan> decode_plan(std::string_view text);

}  // namespace skerry::vm

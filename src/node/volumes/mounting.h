// What drivers share: mount options, and a directory or a device as a volume.
#pragma once

#include <string>
#include <vector>

#include "node/sync/node_state.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// Options as mount(2) takes them.
struct MountOptions {
  unsigned long flags = 0;
  std::string data{};  // for the file system
};
MountOptions parse_mount_options(const std::vector<std::string>& options);

// The directory itself; with mount options, bound to the use's directory.
Result<ReadyVolume> use_directory(const std::string& path, const VolumeUse& use);
// For a block volume the device. Else its file system, mounted on the use's directory. A blank device gets one of the
// source's fsType, if formatting.h allows it.
Result<ReadyVolume> use_device(const std::string& device, const VolumeUse& use, NodeState& state);
// Lets the file system that use_device() has mounted fill a device that has at least `bytes` by now.
Status fill_device(const std::string& device, const VolumeUse& use, int64_t bytes);
// ext4 or XFS, while it is mounted there.
Status grow_file_system(const std::string& directory, int64_t bytes);
// Mends what can be mended without asking in an ext2, ext3 or ext4 that is not mounted. `whole`: even if it says it is
// clean.
Status check_ext(const std::string& device, bool whole);

}  // namespace skerry::agent

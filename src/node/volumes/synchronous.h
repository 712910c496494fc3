// SynchronousVolumes: the driver of synchronously replicated volumes (node/replication/README.md).
//
// The volume's process shows it as a file, which is mounted like the disk file of a local-path volume. When the process
// has fenced the volume or has died, the dead file system stays mounted until a new one can take its place, so that no
// container ever starts on the bare directory.
#pragma once

#include <map>
#include <string>

#include "node/volumes/driver.h"
#include "node/volumes/mount_guard.h"
#include "node/volumes/storage_report.h"
#include "node/volumes/synchronous_copies.h"
#include "node/volumes/synchronous_monitor.h"
#include "node/volumes/volume_fencing.h"

namespace skerry::agent {

// Whether the host has FUSE, loop devices and mkfs.ext4. It loads no kernel module.
bool can_hold_synchronous_volumes();

// Asks the process that serves the file, which also makes the kernel learn a new size. False if the file is gone or its
// process has ended. Any other failure is an error, because a dead volume is shut down without its unsynced writes.
Result<bool> refresh_device_file(const std::string& path);

// Syncs the volumes that the node with this directory has mounted. Call it before their processes are killed.
void sync_synchronous_volumes(const std::string& agent_dir);

class SynchronousVolumes final : public VolumeDriver {
 public:
  struct Parts {
    const AgentOptions& options;
    SynchronousCopies& copies;
    const VolumeFencing& fencing;
    MountGuard& mounts;
    StorageReport& report;
    const SynchronousMonitor& monitor;
    const Clock& clock;
  };
  explicit SynchronousVolumes(Parts parts) : parts_(parts) {}

  Result<ReadyVolume> set_up(const VolumeUse& use) override;
  Status expand(const VolumeUse& use, int64_t bytes) override;
  Status tear_down(const VolumeUse& use, bool last) override;

 private:
  Result<replication::ProcessState> attach(const VolumeUse& use);
  Status make_file_system(const VolumeUse& use, const replication::ProcessState& state);
  Status detach_if_faulty(const VolumeUse& use) const;
  Status mount(const VolumeUse& use, const replication::ProcessState& state) const;
  Error report_failure(const VolumeUse& use, const Error& cause) const;

  const Parts parts_;
  Guarded<std::map<std::string, MonoTime>> waiting_since_;  // Of new volumes whose copies are not all in sync.
};

}  // namespace skerry::agent

// LocalVolumes: PersistentVolumes of the kind `local`: a directory or a device of this machine, or one of the class
// local-path (kube/api/local_path.h), which is made when a pod first needs it. That is, by what the machine can do:
//
//   <path>        a directory with a project quota, or else
//   <path>.img    a disk file (disk_file.h); while it is mounted, <path> is a link to its files. Or else
//   <path>        a directory without a limit, and an event that says so.
//
// Such a volume is checked (data_guard.h) before a pod gets it, every few seconds while it has it, and afterwards. It
// is mounted on the use's directory for that time, so that a container that restarts cannot get another directory.
#pragma once

#include <map>
#include <set>

#include "kube/client/events.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"
#include "node/volumes/copies.h"
#include "node/volumes/data_guard.h"
#include "node/volumes/driver.h"
#include "node/volumes/mount_guard.h"
#include "node/volumes/storage_report.h"
#include "node/volumes/volume_fencing.h"

namespace skerry::agent {

class LocalVolumes final : public VolumeDriver {
 public:
  LocalVolumes(const AgentOptions& options, Mirror& mirror, NodeState& state, client::EventRecorder& events,
               const VolumeCopies& copies, DataGuard& guard, MountGuard& mounts, const VolumeFencing& fencing,
               StorageReport& report)
      : options_(options),
        node_name_(options.node_name),
        mirror_(mirror),
        state_(state),
        events_(events),
        copies_(copies),
        guard_(guard),
        mounts_(mounts),
        fencing_(fencing),
        report_(report) {}

  Result<ReadyVolume> set_up(const VolumeUse& use) override;
  Status expand(const VolumeUse& use, int64_t bytes) override;
  bool is_too_small(const VolumeUse& use) override;
  Status tear_down(const VolumeUse& use, bool last) override;

  // Deletes the data of a volume of local-path. Enters nothing that is mounted in it.
  Status erase(const Json& volume, const std::string& path);
  // Checks the volumes that pods have a last time. No other call may be running.
  void stop();

 private:
  struct InUse {  // a volume of local-path that pods have
    VolumeUse use;
    std::set<std::string> users;  // "<pod uid>/<name in the pod>"
    ino_t inode = 0;              // of its disk file
    milliseconds interval{0};     // until its next check
  };
  Result<ReadyVolume> set_up_provisioned(const std::string& path, const VolumeUse& use);
  Result<ReadyVolume> set_up_manual(const std::string& path, const VolumeUse& use);
  void monitor_manual(const std::string& directory, const VolumeUse& use);
  void monitor_directory(const std::string& directory, const VolumeUse& use);
  Status recover_disk_file(const std::string& path, const VolumeUse& use);
  Status mount_provisioned(const std::string& path, const VolumeUse& use);
  Result<ReadyVolume> mount_from_disk_file(const std::string& path, const VolumeUse& use);
  Result<bool> is_mounted_from(const std::string& path, const VolumeUse& use);
  Status check_node(const Json& volume) const;
  void note_if_replicated(const std::string& path, const VolumeUse& use);
  Status make(const std::string& path, const VolumeUse& use);
  Status limit(const std::string& path, const VolumeUse& use);
  void warn_of_room(const std::string& path, const VolumeUse& use, int64_t more_bytes);

  const AgentOptions& options_;
  const std::string node_name_;
  Mirror& mirror_;
  NodeState& state_;
  client::EventRecorder& events_;
  const VolumeCopies& copies_;
  DataGuard& guard_;
  MountGuard& mounts_;
  const VolumeFencing& fencing_;
  StorageReport& report_;
  Guarded<std::map<std::string, InUse>> in_use_;  // by path
};

}  // namespace skerry::agent

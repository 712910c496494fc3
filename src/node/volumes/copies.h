// VolumeCopies: answers execs in holders (kube/api/volume_copy.h) by a process that packs or unpacks their volumes, and
// takes snapshots by the same process. It sees to it that the pods which that one freezes are thawed, whatever becomes
// of it.
//
// For as long as volumes must be left alone there is a note, <directory>/<namespace>, which names the frozen control
// groups and file systems. The copier thaws them and removes it. If it has not by its end or by its time, that is done
// here; if both have died, at the next start.
//
// Threads: any.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "lib/base/guarded.h"
#include "lib/os/fd.h"
#include "node/runtime/runtime.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

class VolumeCopies {
 public:
  // `snapshot_directory` is where the snapshots of backups are while they are sent.
  VolumeCopies(std::string directory, std::string snapshot_directory, std::string synchronous_directory,
               DrivenVolumes& volumes);

  // `pods`: all of this node. The session ends before this.
  Result<std::unique_ptr<runtime::Session>> open(const Json& holder, const std::vector<std::string>& command,
                                                 const std::function<std::vector<Json>()>& pods,
                                                 runtime::Runtime& runtime);

  // For a copy that the agent makes itself: those of `pods` that write to these volumes are frozen for as long as the
  // result lives, which ends before this.
  Result<std::shared_ptr<void>> freeze(const std::string& ns, const std::set<std::string>& volumes,
                                       const std::vector<Json>& pods, runtime::Runtime& runtime);

  struct SnapshotOrder {
    std::string ns, volume_id;
    std::string path, image;  // As backup::SnapshotSource.
    std::string directory;    // It is empty, and receives the snapshot.
    milliseconds freeze_limit{0};
    std::function<Status()> goes_on;  // Is asked a few times a second. Its error ends the copy.
  };
  // Blocks until the snapshot is on the disk. Returns {takenNs, frozenMs}.
  Result<Json> take_snapshot(const SnapshotOrder& order, const std::function<std::vector<Json>()>& pods,
                             runtime::Runtime& runtime);
  // The same for several local volumes at one moment: [{id, claim, localPath, path, snapshot}].
  Result<Json> take_snapshots(const std::string& ns, Json volumes, milliseconds freeze_limit,
                              const std::function<Status()>& goes_on, const std::function<std::vector<Json>()>& pods,
                              runtime::Runtime& runtime);
  const std::string& snapshot_directory() const { return snapshot_directory_; }
  // Where a volume of a built-in class is mounted. Empty if it is not.
  std::string mount_of(const std::string& volume_id) const;
  // Its disk file, if this node has one. `local_path` is empty for a synchronous volume.
  std::string image_of(const std::string& name, const std::string& local_path) const;

  // A frozen pod answers no probe; a volume that is being copied is given to no further pod.
  bool holds(const std::string& pod_uid_or_volume_id) const;
  // Null if the pod is frozen, or about to be; else it will not be for as long as the result lives.
  std::shared_ptr<void> keep_thawed(const std::string& pod_uid);

 private:
  class Copy;
  struct Hold {
    os::Fd note;
    std::set<std::string> held;
  };
  std::vector<VolumeUse> built_in_uses() const;
  std::set<std::string> users_of(const std::set<std::string>& volumes) const;
  Result<std::vector<std::string>> hold_pods(const std::string& ns, const std::set<std::string>& users,
                                             const std::vector<Json>& pods, runtime::Runtime& runtime);
  Status take_turn(const std::string& ns, std::set<std::string> held);
  Result<Json> order_for(const Json& holder, const std::vector<std::string>& command,
                         std::set<std::string>& volumes) const;
  Status begin_restore(const Json& holder, const std::string& volume, Json& order, Copy& copy) const;
  Status await_starts(const std::set<std::string>& pod_uids);
  void thaw(const std::string& ns, bool as_planned = false) const;

  const std::string directory_, snapshot_directory_, synchronous_directory_;
  DrivenVolumes& volumes_;
  mutable Guarded<std::map<std::string, Hold>> holds_;  // by namespace
  Guarded<std::set<std::string>> kept_thawed_;          // pods' uids
  Guarded<std::set<std::string>> backed_up_;            // The namespaces whose backups have snapshots.
};

}  // namespace skerry::agent

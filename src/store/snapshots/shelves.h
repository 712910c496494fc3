// Where snapshots lie: a folder of this machine, and a bucket.
#pragma once

#include <functional>
#include <string>

#include "lib/os/fd.h"
#include "store/snapshots/bucket.h"
#include "store/snapshots/plan.h"

namespace skerry::backup {

inline constexpr const char* kIdentityFile = "tls/cluster-id";  // attached to a snapshot

// An exclusive lock on a folder, until the descriptor is closed. Another holder is waited for so long; then it is an
// error that names him.
Result<os::Fd> lock_folder(const std::string& dir, milliseconds patience);

class SnapshotFolder {
 public:
  SnapshotFolder(std::string dir, const Clock& clock) : dir_(std::move(dir)), clock_(clock) {}

  Result<SnapshotFiles> checked_list() const;  // Newest first.
  SnapshotFiles list() const;                  // The same, but empty if the directory cannot be read.
  std::string path_of(const std::string& name) const { return dir_ + "/" + name + ".db"; }
  // `write` makes a checked snapshot at the path that it is given; when that is complete it gets a name that begins
  // with `kind`. One writes at a time, and is not waited for without end: a suspended `skerry snapshot save` must not
  // keep the server from starting or stopping.
  Result<SnapshotFile> add(const std::string& kind, const std::function<Status(const std::string&)>& write) const;
  // Deletes nothing unless the newest automatic snapshot is intact. `revision` is the store's.
  Status prune(const std::string& cluster, int64_t revision, Retention keep) const;

 private:
  SnapshotFile describe(const std::string& name) const;

  const std::string dir_;
  const Clock& clock_;
};

// Of one cluster, or with "" of all.
Result<SnapshotFiles> list_snapshots(Bucket& bucket, const std::string& cluster);
Status send_snapshot(Bucket& bucket, const SnapshotFolder& folder, const SnapshotFile& file);
// Deletes those of `there` that have expired. It first reads the newest one, unless that is `just_sent`, and uploads it
// again from `folder` if it is damaged. If that is impossible, it deletes nothing and returns Invalid.
Status prune_bucket(Bucket& bucket, const SnapshotFolder& folder, const SnapshotFiles& there,
                    const SnapshotFiles& expired, const std::string& just_sent = "");

}  // namespace skerry::backup

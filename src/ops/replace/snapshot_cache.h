// SnapshotCache: the snapshots from which busy volumes are backed up (ops/backup/volumes/snapshot.h).
//
// Without reflinks, a new snapshot of 2 GB every minute would write 3 TB a day. So a copy of files stays on the disk,
// and the next snapshot writes only the blocks that differ. One thread calls it.
#pragma once

#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::estate {

class SnapshotCache {
 public:
  // `parent` is the node's directory of snapshots. The next start deletes what is left there.
  explicit SnapshotCache(std::string parent) : parent_(std::move(parent)) {}

  bool contains(const std::string& key) const { return entries_.contains(key); }
  bool has_space_for(int64_t bytes) const;
  // The directory for the snapshot of this volume.
  std::string use(const std::string& key, MonoTime now);
  void remove(const std::string& key);
  // Removes those that are not of `volumes` or were last used before that time, and all if the disk is getting full.
  void trim(const Json& volumes, MonoTime unused_since);

 private:
  struct Entry {
    std::string directory;
    MonoTime used{};
  };
  const std::string parent_;
  std::map<std::string, Entry> entries_;
};

}  // namespace skerry::estate

// What snapshots are called, which is due, which go and which are sent. Pure.
//
// Each decision looks at the snapshots of one cluster alone: revisions of others say nothing. Within it they tell what
// is newer better than times do, as a machine's clock may have been wrong: they never go back, not by restoring either.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::backup {

struct SnapshotFile {
  std::string name{};     // "daily-20261217T030000Z-r4711"
  std::string cluster{};  // whose it is (control/cluster/cluster_identity.h); "" if it does not tell
  int64_t revision = 0;
  int64_t oldest = 0;  // its history goes back to this revision
  WallTime taken{};
  uint64_t bytes = 0;
  bool in_bucket = false;
};
using SnapshotFiles = std::vector<SnapshotFile>;

std::string compact_time(WallTime time);  // "20261217T030000Z"
// With what its name tells: revision and time, or 0.
SnapshotFile snapshot_named(std::string name);
// "daily", "scheduled" or "upgrade", then the time and the revision. Retention deletes no other file on its own.
bool is_automatic(const std::string& name);
// How the name of a snapshot begins that a user saves as `name`, so that it is not taken for an automatic one.
std::string kind_of_saved(const std::string& name);

// In a bucket: "<cluster>/<name>.from<oldest>.sealed".
std::string name_in_bucket(const SnapshotFile& file);
std::optional<SnapshotFile> snapshot_in_bucket(const std::string& name);

// Without those that are ahead of the store. They were taken before an older store was put back, so they neither
// expire nor take the place of others.
SnapshotFiles up_to_revision(SnapshotFiles files, int64_t revision);
// It stands in for the store's revision where that is unknown. 0 if the cluster has no snapshot.
int64_t revision_of_last_taken(const SnapshotFiles& files, const std::string& cluster);

struct Retention {
  size_t count = 0;
  seconds age{0};            // 0: any
  std::string saved_kind{};  // If set, it applies to the snapshots that were saved so, instead of the automatic ones.
};
// The cluster's automatic ones that are too many or too old. The newest is never too old, and the last from before an
// upgrade never one too many: it is the way back. Those from before upgrades take no other's place. A gap of
// more than 45 days between snapshots does not count as age, because the clock may have jumped.
SnapshotFiles superfluous(SnapshotFiles files, const std::string& cluster, Retention keep, WallTime now);
// The automatic ones of `here` that the bucket lacks and would keep, the newest first.
SnapshotFiles unsent(const SnapshotFiles& here, SnapshotFiles there, const std::string& cluster, Retention keep,
                     WallTime now);

// The newest of those that count together with `member`. It has to be intact before any of them is pruned.
std::optional<SnapshotFile> newest_of_series(const SnapshotFiles& files, const SnapshotFile& member);
// Null if the cluster has none.
const SnapshotFile* newest_of(const SnapshotFiles& files, const std::string& cluster);
// Is it time for the next daily one? Nothing is due while nothing has changed.
bool is_due(const SnapshotFiles& files, const std::string& cluster, int64_t revision, WallTime now);

// The one that is meant by a name, by what only one begins with, or by "latest"; with a `revision` other than 0 it has
// that one, and needs no name. Of equal ones the first. NotFound, Conflict.
Result<SnapshotFile> choose_snapshot(const SnapshotFiles& files, const std::string& beginning, int64_t revision);

}  // namespace skerry::backup

// Snapshots: a store as one checked file, together with small files that belong to its cluster (certificates, token),
// so that one file brings a cluster back, on another machine too. And what can still be read of a damaged store, as
// such a file.
//
// A snapshot is a store's database (sqlite_store.h) with a table more: file(name, mode, content). It holds secrets.
// These functions work on files; the store may be open meanwhile, in this process or another, except for restoring.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::store {

struct AttachedFile {
  std::string name;  // relative, "tls/server-ca.crt"
  unsigned mode = 0600;
  std::string content;
};

struct SnapshotInfo {
  int64_t revision = 0;  // the last one written
  int64_t objects = 0;
};

// Copies the store at `path` into the new file `to`, which is read back from the disk and checked, and appears complete
// or not at all. ServiceUnavailable, before anything is written, where the disk would be all but full with it.
Result<SnapshotInfo> save_snapshot(const std::string& path, const std::string& to,
                                   const std::vector<AttachedFile>& files);

// Reads all of it. InternalError if it is damaged or none.
Result<SnapshotInfo> check_snapshot(const std::string& path);
Result<std::vector<AttachedFile>> attached_files(const std::string& path);

// Replaces the store at `path` (not open) by the snapshot. The revision jumps ahead so that nobody who saw the old
// store can mistake an old revision for a new one. The snapshot is checked first; on failure nothing is changed. What
// is replaced stays beside it as "<path>-old". `seen`: a revision that the new ones have to be greater than.
Status restore_snapshot(const std::string& snapshot, const std::string& path, int64_t seen = 0);

struct Salvaged {
  SnapshotInfo saved;
  std::vector<std::string> lost;  // keys whose last state could not be read: they are missing, or as they were before
  bool incomplete = false;        // there may be more of which not even the key could be read
};
// Can the store's user read this value? Checksums tell what is damaged, but entries of an earlier version have none.
using Readable = std::function<bool(std::string_view key, std::string_view value)>;
// Writes what can be read of the damaged store at `path` as the snapshot `to`. InternalError if nothing can.
Result<Salvaged> salvage_store(const std::string& path, const std::string& to, const std::vector<AttachedFile>& files,
                               const Readable& readable);

}  // namespace skerry::store

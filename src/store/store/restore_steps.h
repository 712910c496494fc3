// The two halves of restore_snapshot() (snapshots.h), for callers that replace other files together with the store.
//
// The store at `path` must not be open. `draft` is a copy of a snapshot on the same file system.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::store {

// Turns `draft` into a store whose revisions are above `seen` and above those of the store at `path`, syncs it and
// reads it back. The store at `path` is not changed.
Status prepare_restore(const std::string& draft, const std::string& path, int64_t seen = 0);

// Renames the prepared `draft` to `path` and keeps the replaced store as "<path>-old". It writes no data, and can be
// repeated after an interruption at any point, also once `draft` is gone.
Status install_restore(const std::string& draft, const std::string& path);

}  // namespace skerry::store

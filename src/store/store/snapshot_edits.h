// The history within a snapshot (snapshots.h).
#pragma once

#include "store/store/snapshots.h"

namespace skerry::store {

// A snapshot, or a store's file, has the state of each revision from `oldest` to `newest`.
struct KeptRevisions {
  int64_t oldest = 0, newest = 0;
};
Result<KeptRevisions> kept_revisions(const std::string& path);

// Forgets all that came after `revision`, but that those numbers were given out. Expired if it does not have that one.
Status rewind_snapshot(const std::string& path, int64_t revision);

}  // namespace skerry::store

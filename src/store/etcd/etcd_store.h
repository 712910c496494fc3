// A Store in somebody else's etcd, which several servers may share. log.h says how it lies there.
//
// It differs from the others in this: heartbeats are writes like any; a transaction has to fit etcd's limits (128
// operations, two of them ours, and 1.5 MB, unless it is set up otherwise), else RequestEntityTooLarge; an etcd that is
// beyond its quota refuses deletions too; and the listener may be told transactions without operations.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "lib/base/clock.h"
#include "store/etcd/gateway.h"
#include "store/store/cipher.h"
#include "store/store/store.h"

namespace skerry::etcd {

// etcd forgets history for all its keys at once.
enum class Compaction { kUnlessShared, kAlways, kNever };

struct StoreOptions {
  Access access;
  std::string name, version;  // of this server; no other has that name
  // Beside this path it notes the last revision that it has heard of (store/store/revision_mark.h).
  std::string mark_path;
  bool accept_loss = false;  // open although etcd lacks that revision
  // What is refused: a store that it has not begun itself, where it lacks that cluster's keys; none, where it has them.
  bool only_new = false, only_existing = false;
  Compaction compaction = Compaction::kUnlessShared;
  int64_t limit_bytes = 0;                // as SqliteOptions has them
  const store::Cipher* cipher = nullptr;  // the same on all servers
  milliseconds patience{8000};            // for an etcd that does not serve, of a commit or a barrier
  milliseconds look_every{1000};
  seconds lease{10};  // so long nobody leads after the death of the server that did
};

// Begins an empty one where there is none. ServiceUnavailable: etcd does not serve, or the store is closed; Gone: it
// lacks writes that were acknowledged.
Result<std::unique_ptr<store::Store>> open_store(StoreOptions options, const Clock& clock);

}  // namespace skerry::etcd

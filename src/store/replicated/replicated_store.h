// ReplicatedStore: a Store that the members of a Raft cluster share. Each has all of it in a SQLite file of its own.
#pragma once

#include <memory>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "store/raft/node.h"
#include "store/store/sqlite_store.h"

namespace skerry::replica {

struct Options {
  store::SqliteOptions store;  // `accept_loss` does not hold for a member: what is missing here, others have
  raft::Node::Options raft;    // `applied` is taken from the store
  // How long commit() and barrier() wait for a leader and its answer. Once there has been none for so long, they fail
  // at once.
  milliseconds patience{4000};
  milliseconds write_patience{10'000};  // for a commit() that a working leader has been given
  milliseconds late{200};               // after so long a message of the leader counts as lost
  std::string replaced_store{};         // where the store is copied before a leader replaces data; empty: nowhere
  bool records_epochs = false;          // see store/store/epochs.h
};

class ReplicatedStore : public store::Store {
 public:
  // For its members and its status; it runs. Before a clean stop: flush(), then Node::hand_over().
  virtual raft::Node& node() = 0;
};

// Makes the store at `options.store.path` (not open; created if there is none) the beginning of a new cluster, in
// place and with its revisions, and `options.raft.dir` the folder of its first member: raft::bootstrap(), and what the
// store needs for that.
Result<raft::Identity> found_cluster(const Options& options, raft::Member self, const Clock& clock);

// After found_cluster(), raft::prepare_to_join() or raft::reset_to_lone_member(). Waits for nobody: it has what it had,
// a joiner nothing until its first barrier(). `transport` outlives it. Errors as those of store::open_sqlite_store().
//
// The file stays one that store::open_sqlite_store() opens, with all that this member had applied. Once that has
// written to it, or a snapshot was restored over it, it is refused here until found_cluster().
Result<std::unique_ptr<ReplicatedStore>> open_replicated_store(Options options, raft::Transport& transport,
                                                               const Clock& clock);

}  // namespace skerry::replica

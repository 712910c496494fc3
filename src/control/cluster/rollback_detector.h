// Answers nodes' epoch checks, and holds synchronous volumes as after a restore if the datastore has lost writes.
#pragma once

#include <string_view>

#include "kube/api/epoch_check.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "store/store/store.h"

namespace skerry::app {

class RollbackDetector {
 public:
  // `raft_cluster` is 0 on a single server.
  RollbackDetector(store::Store& store, const Clock& clock, uint64_t raft_cluster = 0)
      : store_(store), clock_(clock), raft_cluster_(raft_cluster) {}

  // Thread-safe. It reports a loss only after the volumes are marked. `question` follows the first kSelector. Further
  // terms with that selector name the node's cluster and, if the node knows of a loss, the epoch in which it was found.
  Result<api::epoch_check::Answer> check(std::string_view node, std::string_view question);

 private:
  store::Store& store_;
  const Clock& clock_;
  const uint64_t raft_cluster_;
  Mutex one_hold_at_a_time_;
};

}  // namespace skerry::app

// Answers nodes' epoch checks, and holds synchronous volumes as after a restore if the datastore has lost writes.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kube/api/epoch_check.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "store/store/store.h"

namespace skerry::app {

class RollbackDetector {
 public:
  RollbackDetector(store::Store& store, const Clock& clock) : store_(store), clock_(clock) {}

  // Thread-safe. It reports a loss only after the volumes are marked.
  Result<api::epoch_check::Answer> check(std::string_view node, std::string_view observation);

 private:
  store::Store& store_;
  const Clock& clock_;
  // The epoch in which each node has reported a loss. A node repeats its report, but causes only one hold.
  Guarded<std::map<std::string, int64_t>> reported_;
};

}  // namespace skerry::app

// BackgroundProbe: runs a check that may hang on a thread of its own, and knows for how long it has not succeeded.
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"

namespace skerry::app {

class BackgroundProbe {
 public:
  explicit BackgroundProbe(std::function<Status()> check) : check_(std::move(check)) {}

  // Starts the check, or repeats it if it is running. Returns the number of that run.
  uint64_t start();
  // Waits for that run until the deadline, and answers like health::kDatastorePath.
  Json wait(uint64_t run, MonoTime deadline);

 private:
  bool run_once();

  const std::function<Status()> check_;
  Mutex mutex_;
  // The numbers of the last runs that have reached these stages.
  uint64_t requested_ GUARDED_BY(mutex_) = 0, finished_ GUARDED_BY(mutex_) = 0, succeeded_ GUARDED_BY(mutex_) = 0;
  MonoTime unconfirmed_since_ GUARDED_BY(mutex_);
  std::string error_ GUARDED_BY(mutex_);
  ConditionVariable has_finished_;
  Thread thread_ GUARDED_BY(mutex_);
};

}  // namespace skerry::app

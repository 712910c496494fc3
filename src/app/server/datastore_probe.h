// DatastoreProbe: finds out whether the datastore still takes writes, without hanging together with it.
//
// Reads come from memory, so they succeed while the disk hangs. A probe waits behind the writes that are in progress.
// To spare flash memory, it writes something itself only after another write has failed. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "store/store/store.h"

namespace skerry::app {

class DatastoreProbe {
 public:
  static constexpr milliseconds kLongestWait{1500};

  // `is_shared` means Raft or etcd. The store outlives the probe.
  DatastoreProbe(store::Store& store, bool is_shared) : store_(store), is_shared_(is_shared) {}

  // Starts a probe unless one is running, and waits for it for kLongestWait. See health::kDatastorePath for the result.
  Json check();

 private:
  void run();
  Status probe();

  store::Store& store_;
  const bool is_shared_;
  uint64_t past_failures_ = 0;  // The failed writes before the probe's last successful one. Only `thread_` uses it.

  Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::optional<MonoTime> unconfirmed_since_ GUARDED_BY(mutex_);
  std::string error_ GUARDED_BY(mutex_);
  uint64_t successes_ GUARDED_BY(mutex_) = 0;
  ConditionVariable finished_;
  Thread thread_ GUARDED_BY(mutex_);
};

}  // namespace skerry::app

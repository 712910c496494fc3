// DatastoreProbe: finds out whether the datastore still takes writes, without hanging together with it.
//
// Reads come from memory, so they succeed while the disk hangs. A probe waits behind the writes that are in progress.
// To spare flash memory, it writes something itself only after another write has failed.
//
// An idle server writes only twice a day, so a probe also opens a file for writing, which a file system refuses after
// an error, and sometimes reads it past the page cache. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "store/store/store.h"

namespace skerry::app {

class DatastoreProbe {
 public:
  static constexpr milliseconds kLongestWait{1500};
  // Very frequent reads of one block would make flash memory rewrite it.
  static constexpr seconds kDiskReadInterval{300};

  // `is_shared` means Raft or etcd. `file` is created on the store's disk, unless it is empty. The store outlives the
  // probe.
  DatastoreProbe(store::Store& store, bool is_shared, std::string file)
      : store_(store), is_shared_(is_shared), file_(std::move(file)) {}

  // Starts a probe unless one is running, and waits for it for kLongestWait. See health::kDatastorePath for the result.
  Json check();

 private:
  void run();
  Status probe();
  Status probe_disk();

  store::Store& store_;
  const bool is_shared_;
  const std::string file_;
  // Only `thread_` uses these two.
  MonoTime next_read_{};
  uint64_t past_failures_ = 0;  // The failed writes before the probe's last successful one.

  Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::optional<MonoTime> unconfirmed_since_ GUARDED_BY(mutex_);
  std::string error_ GUARDED_BY(mutex_);
  uint64_t successes_ GUARDED_BY(mutex_) = 0;
  ConditionVariable finished_;
  Thread thread_ GUARDED_BY(mutex_);
};

}  // namespace skerry::app

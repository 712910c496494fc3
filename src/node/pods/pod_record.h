// PodRecord is what a pod's worker shares with other threads: they write the desired pod, and read its last status.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cassert>
#include <utility>

#include "kube/api/object.h"
#include "lib/base/bytes.h"
#include "lib/base/thread.h"

namespace skerry::agent {

class PodRecord {
 public:
  struct Snapshot {
    api::ObjectPtr pod;     // The newest version. Never null.
    Bytes status{};         // The last status that this run of the agent has reported, or null.
    bool terminal = false;  // That status has the phase Succeeded or Failed.
    bool removed = false;   // The pod's source, usually the API, does not have it any more.
  };

  explicit PodRecord(api::ObjectPtr pod) : current_{.pod = std::move(pod)} { assert(current_.pod); }

  Snapshot snapshot() const EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    return current_;
  }

  void update(api::ObjectPtr pod) EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    assert(pod->meta().uid == current_.pod->meta().uid);
    current_.pod = std::move(pod);
    current_.removed = false;
    volumes_stale_ = true;  // Downward API volumes contain labels and annotations.
  }
  void mark_removed() EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    current_.removed = true;
  }
  void set_status(Bytes status, bool terminal) EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    current_.status = std::move(status);
    current_.terminal = terminal;
  }

  void mark_volumes_stale() EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    volumes_stale_ = true;
  }
  // Whether the contents of the pod's volumes may have changed since the last call.
  bool take_volumes_stale() EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    return std::exchange(volumes_stale_, false);
  }

  void mark_network_files_stale() { network_files_stale_ = true; }
  bool take_network_files_stale() { return network_files_stale_.exchange(false); }

 private:
  std::atomic<bool> network_files_stale_{false};
  mutable Mutex mutex_;
  Snapshot current_ GUARDED_BY(mutex_);
  bool volumes_stale_ GUARDED_BY(mutex_) = true;
};

}  // namespace skerry::agent

// StopRequests carries the node's own decisions to stop a pod, for an eviction or a shutdown, to the pod's sync.
// Nothing else stops a pod's containers. A newer request replaces an older one. Requests exist only in memory, so a pod
// that was stopped temporarily runs again after a reboot.
//
// There is one for each pod. Thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "lib/base/thread.h"
#include "node/pods/pod_sync.h"
#include "node/pods/resources/eviction_plan.h"

namespace skerry::agent {

class StopRequests {
 public:
  enum class Progress { kNone, kStopping, kStopped };

  void submit(StopRequest request) EXCLUDES_LOCK(mutex_);
  void withdraw_temporary() EXCLUDES_LOCK(mutex_);
  Progress progress() const EXCLUDES_LOCK(mutex_);

  // The pod's sync calls the rest, in this order.

  // Sets `sync.stop_request` to the submitted request, or else to `fallback`. A permanent request becomes the pod's
  // `failure`, unless the pod has already ended.
  void accept(PodSync& sync, const std::shared_ptr<const StopRequest>& fallback, std::optional<PodFailure>& failure)
      EXCLUDES_LOCK(mutex_);
  // Shows the containers that will run again as waiting, with the request's reason.
  static void mark_waiting(PodSync& sync);
  // Adds the DisruptionTarget condition if the request is why the pod failed.
  static void add_status(const PodSync& sync, const std::optional<PodFailure>& failure, Json& status);
  // The pod has stopped, and that has been reported. A request submitted since accept() remains open.
  void complete() EXCLUDES_LOCK(mutex_);

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const StopRequest> submitted_ GUARDED_BY(mutex_);
  std::shared_ptr<const StopRequest> accepted_ GUARDED_BY(mutex_);  // By the last sync.
  bool completed_ GUARDED_BY(mutex_) = false;                       // Refers to `submitted_`.
};

}  // namespace skerry::agent

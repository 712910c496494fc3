// PodAdmission accounts for the node's capacity: which pod has been allocated what, and whether a new pod or a resize
// still fits. It decides and allocates under one lock, so two pods that fit only alone are never both accepted. The
// rules themselves are pure functions in admit.h and resources/resize_plan.h.
//
// Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/thread.h"
#include "node/common/thresholds.h"
#include "node/pods/admit.h"
#include "node/pods/pod_record.h"
#include "node/pods/pod_sync.h"
#include "node/pods/resources/resize_plan.h"

namespace skerry::agent {

class PodAdmission {
 public:
  // With neither field set, the node is shutting down, and the pod is left for the next boot.
  struct Verdict {
    bool admitted = false;
    std::optional<PodFailure> rejection{};
  };
  using ListPods = std::function<std::vector<PodRecord::Snapshot>()>;

  PodAdmission(const runtime::Abilities& abilities, ListPods list_pods)
      : abilities_(abilities), list_pods_(std::move(list_pods)) {}

  // A pod that an earlier run of the agent admitted, or that has nothing left to start, is admitted without checks.
  Verdict admit(const PodSync& sync) EXCLUDES_LOCK(mutex_);
  void release(const std::string& uid) EXCLUDES_LOCK(mutex_);

  // Allocates the requests in the pod's spec, or returns why not. A deferred resize keeps its rank among the others.
  std::optional<Waiting> resize(const PodSync& sync) EXCLUDES_LOCK(mutex_);
  void cancel_resize(const std::string& uid) EXCLUDES_LOCK(mutex_);
  // Sets the allocation of an admitted pod to what it had before the agent started, without checks.
  void restore(const std::string& uid, api::ResourceAmounts requests) EXCLUDES_LOCK(mutex_);

  // Admits no more new pods.
  void close() EXCLUDES_LOCK(mutex_);
  void set_pressure(const NodePressure& pressure) EXCLUDES_LOCK(mutex_);
  NodePressure pressure() const EXCLUDES_LOCK(mutex_);
  bool limits_storage(const std::string& uid) const EXCLUDES_LOCK(mutex_);

 private:
  Verdict allocate_if_fits(const PodSync& sync, PodShare share) EXCLUDES_LOCK(mutex_);
  std::vector<api::ObjectPtr> unfinished_among(std::vector<api::ObjectPtr> pods) const EXCLUDES_LOCK(mutex_);
  const ResizeRequest& queue_resize(const PodSync& sync, const PodShare& share) REQUIRES_LOCK(mutex_);
  std::vector<ResizeRequest> competing_resizes(const std::string& uid) REQUIRES_LOCK(mutex_);
  api::ResourceAmounts used_by_others(const std::string& uid, const std::vector<api::ObjectPtr>& unfinished) const
      REQUIRES_LOCK(mutex_);

  const runtime::Abilities& abilities_;
  const ListPods list_pods_;

  mutable Mutex mutex_;
  std::map<std::string, PodShare> allocated_ GUARDED_BY(mutex_);              // By pod UID.
  std::map<std::string, ResizeRequest> deferred_resizes_ GUARDED_BY(mutex_);  // By pod UID.
  NodePressure pressure_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace skerry::agent

// Fencing keeps a pod from running here while the server may be starting its replacement on another node.
//
// The node promises in the pod's status to stop it within a set time of the server's last confirmation (permits.h). It
// keeps that promise in two ways: by a stop request, and by a deadline at which the shim kills the containers even if
// the agent is not running. fence_plan.h computes the times.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/pods/fence/fence_plan.h"
#include "node/pods/fence/permits.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

// Decides which pods of the node need fencing. Thread-safe.
class FencingPolicy {
 public:
  explicit FencingPolicy(const PodDependencies& deps) : deps_(deps) {}

  // The time to promise for this pod, or nothing if it needs no fencing.
  std::optional<seconds> wanted_promise(const PodSync& sync);
  // Whether this change of a Node may change that answer for any pod.
  bool is_affected_by(const api::ObjectPtr& before, const api::ObjectPtr& after) const;

 private:
  const PodDependencies& deps_;
  std::atomic<bool> any_evictable_{false};  // Some pod has had a time limit in skerry.io/autonomy.
};

// Fences one pod. Only the pod's sync calls it, in the order of these declarations.
class Fencing {
 public:
  Fencing(FencingPolicy& policy, Permits& permits) : policy_(policy), permits_(permits) {}

  // Before planning: renews the deadline, or decides that the pod must stop. It calls `observe` to fill `sync.seen`
  // only for the few pods that need fencing. Returns false if the sync should end, as a new pod awaits its first
  // confirmation.
  bool enforce(const PodSync& sync, const std::function<void()>& observe);
  // Not null while the pod must not run.
  std::shared_ptr<const StopRequest> stop_request() const { return state_ ? state_->stop_request : nullptr; }
  // Before containers start: gives the sandbox its deadline. Returns false if a start would break the promise.
  bool allows_start(const PodSync& sync);
  // While reporting: sets or removes the condition that holds the promise.
  void add_status(const PodSync& sync, Json& status) const;
  // When enforce() must run again.
  std::optional<milliseconds> next_check() const { return state_ ? state_->decision.next_check : std::nullopt; }

 private:
  struct Decision {  // Valid for one sync.
    std::optional<MonoTime> deadline;
    std::optional<seconds> promise;
    std::optional<milliseconds> next_check;
  };
  struct State {
    std::optional<MonoTime> inherited;       // The deadline that an earlier run of the agent gave the sandbox.
    std::pair<std::string, MonoTime> armed;  // A sandbox ID, and the deadline that it has been given.
    std::shared_ptr<const StopRequest> stop_request;
    Decision decision;
  };

  bool renew(const PodSync& sync, FenceFacts facts);
  void request_stop(const PodSync& sync, int64_t grace_s);
  bool arm(const PodSync& sync);
  void disarm(const PodSync& sync);

  FencingPolicy& policy_;
  Permits& permits_;
  std::unique_ptr<State> state_;  // Null unless the pod needs fencing.
};

}  // namespace skerry::agent

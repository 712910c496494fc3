// ContainerHooks tracks the postStart and preStop hooks of one pod's containers. A hook runs outside the sync
// (lifecycle_hook.h), and queues another sync when it returns.
//
// Only the pod's sync calls it. Running hooks share nothing with it but their results, which may outlive it.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "node/pods/pod_record.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

class ContainerHooks {
 public:
  enum class Type { kPostStart, kPreStop };

  ContainerHooks(std::shared_ptr<const PodRecord> record, const EnqueuePod& enqueue)
      : record_(std::move(record)), enqueue_(enqueue) {}

  // Returns false if the container has no such hook.
  bool start(const PodSync& sync, Type type, const std::string& name, const std::string& id, milliseconds timeout);
  // Starts the postStart hooks again that an earlier run of the agent did not finish, since hooks end with the agent.
  // Only the first call does anything, and it precedes all starts. Returns whether a hook has started.
  bool repeat_interrupted(const PodSync& sync, milliseconds timeout);
  // Adds the running and the failed postStart hooks to `seen`.
  void observe(Observed& seen);
  bool pre_stop_running(const std::string& id) const;

  // Without this, a request to a server that never responds would keep its thread after the container has exited.
  void cancel(const std::string& id);
  void cancel_all();

 private:
  class Results;

  const std::shared_ptr<const PodRecord> record_;
  const EnqueuePod& enqueue_;
  std::shared_ptr<Results> results_;                       // Null until the first hook starts.
  std::map<std::string, std::stop_source> cancellations_;  // By container ID.
  bool has_repeated_ = false;
};

}  // namespace skerry::agent

// Deletes the pods that the records of their synchronous volumes have fenced (failover_plan.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/storage/failover_plan.h"
#include "control/controllers/storage/synchronous_part.h"

namespace skerry::controllers {

// It has a queue of its own and no timer, so that a failover waits for nothing. Keys are volumes.
class SynchronousFailover final : public SynchronousPart {
 public:
  explicit SynchronousFailover(Context& context);
  Result<Outcome> reconcile(const Key& name) override;

 private:
  Result<FailoverPlan> plan_for(const api::Object& pod);
  Result<bool> is_pinned(const Json& pod);
  void tell_both(const api::Object& pod, const char* reason, const FailoverPlan& plan);

  // By volume and pod UID, the last event about a pod that stays.
  std::map<Key, std::map<std::string, std::string>> blocked_;
};

}  // namespace skerry::controllers

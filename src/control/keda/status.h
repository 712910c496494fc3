// StatusBuilder: a ScaledObject's status, with KEDA's fields, conditions and reasons. Pure.
#pragma once

#include <map>

#include "control/keda/plan.h"
#include "control/keda/readings.h"

namespace skerry::keda {

class StatusBuilder {
 public:
  explicit StatusBuilder(const Json& scaled_object);
  const Json& value() const { return status_; }

  // Returns whether it has recorded the original number of replicas just now.
  bool set_target(const Json& target, const api::Gvr& gvr, int64_t replicas);
  // Returns whether that is new.
  bool set_refused(const std::string& why);
  void set_left_to_keda();
  void set_paused(std::optional<int64_t> replicas);
  void set_running(const Spec& spec, const Json& hpa);
  // The keys are positions in spec.triggers. Returns a failure that the status did not show before, or "".
  std::string set_readings(const Spec& spec, const std::map<size_t, Reading>& readings);
  // `is_above_idle`: the target has pods that the cooldown would remove.
  void set_activity(const Activity& activity, bool is_above_idle, const std::string& now);

 private:
  bool set(std::string_view type, std::string_view status, std::string_view reason, std::string_view message);

  Json status_;
};

}  // namespace skerry::keda

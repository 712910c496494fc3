#include "control/keda/plan.h"

#include <algorithm>

#include "control/controllers/autoscaling/trigger_metrics.h"
#include "control/controllers/object_util.h"

namespace skerry::keda {

Json hpa_of(const Spec& spec, const api::Meta& scaled_object) {
  Json hpa = json::object_of("apiVersion", "autoscaling/v2", "kind", "HorizontalPodAutoscaler");
  Json& metadata = hpa["metadata"];
  metadata["name"] = spec.hpa_name;
  metadata["labels"] = json::object_of(controllers::kScaledObjectLabel, scaled_object.name, "app.kubernetes.io/part-of",
                                       scaled_object.name, "app.kubernetes.io/managed-by", "keda-operator");
  metadata["ownerReferences"].push_back(
      controllers::controller_reference(scaled_objects_gvr().api_version(), "ScaledObject", scaled_object));
  Json& wanted = hpa["spec"];
  wanted["scaleTargetRef"] = spec.target;
  wanted["minReplicas"] = std::max<int64_t>(1, spec.min_replicas);
  wanted["maxReplicas"] = spec.max_replicas;
  for (const Trigger& trigger : spec.triggers) wanted["metrics"].push_back(trigger.metric);
  if (spec.behavior.is_object()) wanted["behavior"] = spec.behavior;
  // A schedule names an exact number, which the usual tolerance of 10% would miss.
  if (std::ranges::all_of(spec.triggers, [](const Trigger& trigger) { return trigger.cron.has_value(); }))
    for (const char* direction : {"scaleUp", "scaleDown"}) wanted["behavior"][direction].emplace("tolerance", "0");
  if (spec.is_scale_in_paused) wanted["behavior"]["scaleDown"]["selectPolicy"] = "Disabled";
  if (spec.is_scale_out_paused) wanted["behavior"]["scaleUp"]["selectPolicy"] = "Disabled";
  return hpa;
}

int64_t replicas_for(const Spec& spec, int64_t current, const Activity& activity) {
  if (activity.is_active || !spec.idles_at_zero)
    return spec.is_scale_out_paused ? current : std::max({current, spec.min_replicas, int64_t{1}});
  return activity.has_cooled_down && !activity.is_unknown && !spec.is_scale_in_paused ? 0 : current;
}

int64_t fallback_replicas(const Fallback& fallback, int64_t current) {
  if (fallback.behavior == "currentReplicas") return current;
  if (fallback.behavior == "currentReplicasIfHigher") return std::max(current, fallback.replicas);
  if (fallback.behavior == "currentReplicasIfLower") return std::min(current, fallback.replicas);
  return fallback.replicas;
}

}  // namespace skerry::keda

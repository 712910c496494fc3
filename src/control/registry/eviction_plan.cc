#include "control/registry/eviction_plan.h"

#include "control/registry/messages.h"
#include "kube/api/pod.h"

namespace skerry::registry {
namespace {

constexpr size_t kMostDisruptedPods = 2000;

Error disruption_refused(std::string cause, int retry_after_s) {
  Error error(Reason::kTooManyRequests, "Cannot evict pod as it would violate the pod's disruption budget.");
  error.retry_after_s = retry_after_s;
  return with_cause(std::move(error), "DisruptionBudget", std::move(cause), "");
}

Error budget_forbids(const std::string& name, const std::string& why) {
  Error error(Reason::kForbidden, "poddisruptionbudget.policy \"" + name + "\" is forbidden: " + why);
  auto details = std::make_shared<ErrorDetails>();
  details->name = name;
  details->group = "policy";
  details->kind = "poddisruptionbudget";
  error.details = std::move(details);
  return error;
}

}  // namespace

bool is_unprotected(const Json& pod) {
  return api::is_pod_terminal(pod) || api::is_pod_deleting(pod) || json::str(pod, {"status", "phase"}) == "Pending";
}

Result<bool> ask_budget(const Json& budget, const Json& pod) {
  const std::string name = json::str(budget, {"metadata", "name"});
  const Json& status = json::find(budget, "status");
  const int64_t healthy = json::integer(status, "currentHealthy"), desired = json::integer(status, "desiredHealthy");
  if (!api::is_pod_ready(pod)) {
    if (json::str(budget, {"spec", "unhealthyPodEvictionPolicy"}) == "AlwaysAllow") return false;
    if (healthy >= desired && desired > 0) return false;
  }
  if (json::integer(status, "observedGeneration") < json::integer(budget, {"metadata", "generation"}))
    return disruption_refused("The disruption budget " + name + " is still being processed by the server.", 10);
  const int64_t allowed = json::integer(status, "disruptionsAllowed");
  if (allowed < 0) return budget_forbids(name, "pdb disruptions allowed is negative");
  if (json::object_or_empty(json::find(status, "disruptedPods")).size() > kMostDisruptedPods)
    return budget_forbids(name, "DisruptedPods map too big - too many evictions not confirmed by PDB controller");
  if (allowed == 0)
    return disruption_refused("The disruption budget " + name + " needs " + std::to_string(desired) +
                                  " healthy pods and has " + std::to_string(healthy) + " currently",
                              0);
  return true;
}

void charge_budget(Json& budget, const std::string& pod, const std::string& now) {
  Json& status = budget["status"];
  const int64_t left = json::integer(status, "disruptionsAllowed") - 1;
  status["disruptionsAllowed"] = left;
  status["disruptedPods"][pod] = now;
  if (left > 0 || !status.contains("conditions")) return;
  for (Json& c : status["conditions"]) {
    if (json::str(c, "type") != "DisruptionAllowed" || json::str(c, "status") == "False") continue;
    c["status"] = "False";
    c["reason"] = "InsufficientPods";
    c["lastTransitionTime"] = now;
  }
}

}  // namespace skerry::registry

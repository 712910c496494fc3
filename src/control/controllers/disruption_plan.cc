#include "control/controllers/disruption_plan.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/quantity.h"

namespace skerry::controllers {
namespace {

constexpr int64_t kGrantHolds_s = 120;  // an evicted pod is gone by then, or stays

void set_allowed_condition(Json& status, bool allowed, const std::string& reason, const std::string& message,
                           const std::string& now) {
  set_condition(status["conditions"], "DisruptionAllowed", allowed ? "True" : "False", reason, message, now);
  for (Json& c : status["conditions"])
    if (json::str(c, "type") == "DisruptionAllowed")
      c["observedGeneration"] = json::integer(status, "observedGeneration");
}

}  // namespace

bool needs_scale(const Json& budget) {
  const Json& spec = json::find(budget, "spec");
  return !json::find(spec, "maxUnavailable").is_null() || json::find(spec, "minAvailable").is_string();
}

Result<DisruptionPlan> plan_disruptions(const Json& budget, const std::vector<Json>& pods, int64_t scale,
                                        const NowBeside& now_beside, const std::string& now) {
  const Json& spec = json::find(budget, "spec");
  const Json& most_gone = json::find(spec, "maxUnavailable");
  const Json& least = json::find(spec, "minAvailable");
  const int64_t expected = needs_scale(budget) ? scale : static_cast<int64_t>(pods.size());
  int64_t desired = 0;
  if (!most_gone.is_null())
    desired = std::max<int64_t>(0, expected - TRY(api::scaled_value(most_gone, expected, true)));
  else if (!least.is_null()) desired = TRY(api::scaled_value(least, expected, true));

  DisruptionPlan plan;
  const Json& granted = json::object_or_empty(json::find(budget, {"status", "disruptedPods"}));
  Json going = Json::object();
  int64_t healthy = 0;
  for (const Json& pod : pods) {
    if (api::is_pod_deleting(pod)) continue;
    const std::string name = json::str(pod, {"metadata", "name"});
    if (auto since = time_s(granted, {name})) {
      const int64_t left = *since + kGrantHolds_s - now_beside(name, json::str(granted, name));
      if (left >= 0) {
        going[name] = granted[name];
        plan.recheck_s = plan.recheck_s == 0 ? left + 1 : std::min(plan.recheck_s, left + 1);
        continue;
      }
      plan.not_deleted.push_back(name);
    }
    healthy += api::is_pod_ready(pod);
  }
  // While nothing is expected nothing may go: the first pods may be there before this is looked at again.
  const int64_t allowed = expected > 0 ? std::max<int64_t>(0, healthy - desired) : 0;
  Json& status = plan.status;
  status = {{"currentHealthy", healthy},
            {"desiredHealthy", desired},
            {"expectedPods", expected},
            {"disruptionsAllowed", allowed},
            {"observedGeneration", json::integer(budget, {"metadata", "generation"})},
            {"conditions", json::list_of(json::find(budget, "status"), "conditions")}};
  if (!going.empty()) status["disruptedPods"] = std::move(going);
  set_allowed_condition(status, allowed > 0, allowed > 0 ? "SufficientPods" : "InsufficientPods", "", now);
  return plan;
}

Json unknown_disruptions(const Json& budget, const std::string& why, const std::string& now) {
  Json status = json::object_or_empty(json::find(budget, "status"));
  status["disruptionsAllowed"] = 0;
  set_allowed_condition(status, false, "SyncFailed", why, now);
  return status;
}

int64_t disruption_target_stale_in_s(const Json& pod, const NowBeside& now_beside) {
  if (api::is_pod_deleting(pod) || api::is_pod_terminal(pod) || !api::condition_is_true(pod, "DisruptionTarget"))
    return -1;
  const Json& condition = api::find_condition(pod, "DisruptionTarget");
  if (json::str(condition, "reason") == "TerminationByKubelet") return -1;  // that may take any time
  const int64_t now_s = now_beside(json::str(pod, {"metadata", "name"}), json::str(condition, "lastTransitionTime"));
  return std::max<int64_t>(0, time_s(condition, {"lastTransitionTime"}).value_or(0) + kGrantHolds_s - now_s);
}

}  // namespace skerry::controllers

// What a workload's pods add to its health. Its own status only counts them: that does not say why a pod is not ready,
// and a container without a readiness probe is ready between two crashes.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "kube/api/pod.h"
#include "kube/api/selector.h"
#include "kube/health/cause.h"
#include "kube/health/pod_fault.h"

namespace skerry::gitops {
namespace {

bool controls_pods_itself(const ObjectId& id) {
  return id.is("apps", "StatefulSet") || id.is("apps", "DaemonSet") || id.is("apps", "ReplicaSet") ||
         id.is("batch", "Job");
}

bool controls_replica_sets(const ObjectId& id) {
  return id.is("apps", "Deployment") || id.is("argoproj.io", "Rollout");
}

// Selectors overlap, as those of a chart's Deployment and its hooks often do.
bool is_pod_of(const api::Object& pod, const ObjectId& workload) {
  const api::OwnerReference* owner = pod.meta().controller();
  if (owner == nullptr) return false;
  if (controls_pods_itself(workload)) return owner->kind == workload.kind && owner->name == workload.name;
  return owner->kind == "ReplicaSet" && owner->name.substr(0, owner->name.rfind('-')) == workload.name;
}

// The pods that may have a fault, newest first. An account that may not list pods sees none.
Result<std::vector<Json>> list_doubtful_pods(const Json& workload, client::Client& client, Interests& interests,
                                             const std::string& application) {
  std::vector<Json> pods;
  const ObjectId id = ObjectId::of(workload);
  if (id.is("", "Pod")) return std::vector<Json>(1, workload);
  if (!controls_pods_itself(id) && !controls_replica_sets(id)) return pods;
  const auto selector = api::LabelSelector::from_json(json::find(workload, {"spec", "selector"}));
  if (!selector || selector->matches_nothing()) return pods;
  api::Options options;
  options.label_selector = selector->to_string();
  const auto listed = client.list(api::kPods, id.ns, options);
  if (!listed && listed.error().is(Reason::kForbidden)) return pods;
  if (!listed) return listed.error();

  for (const api::ObjectPtr& pod : listed->items) {
    if (!is_pod_of(*pod, id)) continue;
    interests.note(application, api::kPods, pod->key());
    if (health::is_plainly_healthy(*pod)) continue;
    // Other controllers replace a pod that has failed, as after an eviction.
    if (id.is("batch", "Job") || api::phase_of_pod(*pod) != "Failed") pods.push_back(pod->json());
  }
  std::ranges::stable_sort(pods, std::greater(), [](const Json& pod) {
    return json::str(pod, {"metadata", "creationTimestamp"});
  });
  return pods;
}

bool is_stuck_before_start(const Json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list))
      if (!json::find(container, "state").contains("waiting") || !json::find(container, "lastState").empty())
        return false;
  return json::str(pod, {"status", "phase"}) == "Pending" && health::pod_fault(pod).has_value();
}

}  // namespace

Health ApplicationPass::with_pod_faults(const Json& live, Health health) {
  const ObjectId id = ObjectId::of(live);
  const bool is_complete = id.is("batch", "Job") && health.state == Health::kHealthy;
  if (is_complete || health.state == Health::kPaused || health::is_ignored(live)) return health;
  const WallTime now = shared_.context.clock.now();
  const auto pods = list_doubtful_pods(live, account_.client(), shared_.interests, api::make_key(self_.ns, self_.name));
  if (!pods) {
    retry_ = true;
    if (health.state != Health::kHealthy) return health;
    return {Health::kUnknown, "cannot read its pods: " + pods.error().message, false, health::reason::kNotChecked};
  }
  for (const Json& pod : *pods) {
    const auto found = health::pod_fault(pod, now);
    // The workload's own status names the claim.
    if (!found || found->reason == health::reason::kVolumeUnavailable) continue;
    if (found->until) again_in(*found->until - now);
    const std::string subject = id.is("", "Pod") ? "" : "pod " + json::str(pod, {"metadata", "name"}) + ": ";
    // The count of pods says how many have found a node. With other faults it may change at each restart.
    const bool adds_to_fault = health.state == Health::kDegraded || found->reason == health::reason::kUnschedulable;
    const bool keeps_message = adds_to_fault && !health.message.empty() && !id.is("", "Pod");
    health.message = (keeps_message ? health.message + "; " : "") + subject + found->message;
    health.state =
        std::max(health.state, health::reason::is_crash(found->reason) ? Health::kDegraded : Health::kProgressing);
    health.reason = found->reason;
    break;
  }
  return health;
}

// Whether no container of a Job or Pod has run, and none is about to.
bool ApplicationPass::is_unable_to_start(const Json& live) {
  const Json& status = json::find(live, "status");
  if (json::integer(status, "succeeded") + json::integer(status, "failed") > 0) return false;
  const auto pods = list_doubtful_pods(live, account_.client(), shared_.interests, api::make_key(self_.ns, self_.name));
  return pods && std::ssize(*pods) == json::integer(status, "active", 1) &&
         std::ranges::all_of(*pods, is_stuck_before_start);
}

// Once a release is applied, no step waits for its objects, so this applies the timeout to them.
void ApplicationPass::degrade_if_overdue() {
  Health& health = findings_.health;
  if (!findings_.waits_for.empty() || health.state < Health::kProgressing || health.has_no_timeout) {
    memory_.unhealthy_since.reset();
    return;
  }
  if (!memory_.unhealthy_since) memory_.unhealthy_since = now_;
  if (health.state > Health::kUnknown) return;
  const std::string timeout = json::str(spec_, "timeout");
  const auto left = *memory_.unhealthy_since + timeout_of(spec_) - now_;
  if (left.count() > 0) return again_in(left);
  health.state = Health::kDegraded;
  health.message = "for more than " + timeout + ": " + health.message;
}

}  // namespace skerry::gitops

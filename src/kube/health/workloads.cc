#include "kube/health/workloads.h"

#include <utility>

#include "kube/api/pod.h"
#include "kube/api/volume_copy.h"
#include "kube/health/pod_fault.h"

namespace skerry::health {
namespace {

// A large image on a slow link takes this long without being a fault.
constexpr seconds kImagePullTime{1800};

bool should_pod_run(const Json& pod) {
  const std::string phase = json::str(pod, {"status", "phase"}), why = json::str(pod, {"status", "reason"});
  // These only hold images, or give a backup access to volumes.
  if (why == "Standby" || why == "Fetched" ||
      json::find(pod, {"metadata", "labels"}).contains(api::volume_copy::kHolder))
    return false;
  // A controller replaces a pod that has failed, or reports the failure itself.
  return phase != "Succeeded" && (phase != "Failed" || json::find(pod, {"metadata", "ownerReferences"}).empty());
}

// The grace period begins at the time in that field of the pod's metadata.
PodVerdict after_pod_grace(const Json& pod, const char* field, WallTime now, Cause cause) {
  const auto start = parse_rfc3339(json::str(pod, {"metadata", field}));
  if (start && now < *start + kPodGrace) return {.recheck = *start + kPodGrace};
  return {.cause = std::move(cause)};
}

PodVerdict judge_terminating_pod(const Json& pod, WallTime now) {
  Cause cause = cause_about(pod, "Pod", Severity::kWarning, reason::kTerminating, "is still terminating");
  cause.since = parse_rfc3339(json::str(pod, {"metadata", "deletionTimestamp"}));
  return after_pod_grace(pod, "deletionTimestamp", now, std::move(cause));
}

PodVerdict judge_unready_pod(const Json& pod, WallTime now) {
  Cause cause = cause_from_condition(pod, "Pod", Severity::kCritical, reason::kNotReady, "is not ready", "Ready");
  cause.detail = json::str(pod, {"status", "message"}, cause.detail);
  cause.may_be_brief = true;
  return after_pod_grace(pod, "creationTimestamp", now, std::move(cause));
}

PodVerdict judge_faulty_pod(const Json& pod, const PodFault& fault, WallTime now) {
  Cause cause = cause_about(pod, "Pod", Severity::kCritical, fault.reason, "", fault.message);
  cause.may_be_brief = fault.reason == reason::kUnschedulable;
  cause.since = transition_time(pod, fault.reason == reason::kUnschedulable ? "PodScheduled" : "Ready");
  if (fault.reason == reason::kFailed) cause.severity = Severity::kWarning;
  if (fault.reason != reason::kImagePulling) return {.cause = std::move(cause), .recheck = fault.until};

  const WallTime overdue = cause.since.value_or(WallTime()) + kImagePullTime;
  cause.severity = now < overdue ? Severity::kInfo : Severity::kWarning;
  PodVerdict verdict = after_pod_grace(pod, "creationTimestamp", now, std::move(cause));
  if (verdict.cause && now < overdue) verdict.recheck = overdue;
  return verdict;
}

}  // namespace

PodVerdict judge_pod(const Json& pod, WallTime now, bool node_is_down) {
  if (!should_pod_run(pod)) return {.should_run = false};
  if (node_is_down) return {};
  if (is_ignored(pod)) return {.is_ready = api::is_pod_ready(pod)};
  if (api::is_pod_deleting(pod)) return judge_terminating_pod(pod, now);
  if (const auto fault = pod_fault(pod, now); fault && fault->reason != reason::kRestarted)
    return judge_faulty_pod(pod, *fault, now);
  return api::is_pod_ready(pod) ? PodVerdict{.is_ready = true} : judge_unready_pod(pod, now);
}

std::optional<Cause> deployment_cause(const Json& deployment) {
  if (!api::condition_is_true(deployment, "ReplicaFailure") || is_ignored(deployment)) return std::nullopt;
  Cause cause = cause_from_condition(deployment, "Deployment", Severity::kCritical, "ReplicaFailure", "cannot scale",
                                     "ReplicaFailure");
  cause.may_be_brief = true;
  return cause;
}

std::optional<Cause> service_cause(const Json& service) {
  const std::string type = "skerry.io/LoadBalancer";
  const bool has_address = !json::find(service, {"status", "loadBalancer", "ingress"}).empty();
  if (json::str(api::find_condition(service, type), "status") != "False" || has_address || is_ignored(service))
    return std::nullopt;
  Cause cause =
      cause_from_condition(service, "Service", Severity::kWarning, "LoadBalancerPending", "has no external IP", type);
  cause.may_be_brief = true;
  return cause;
}

}  // namespace skerry::health

#include "delivery/fleet/site/causes.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

#include "delivery/fleet/protocol/report.h"
#include "delivery/gitops/applications/health.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/pod_fault.h"
#include "kube/api/object.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/servers.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"

namespace skerry::fleet {
namespace {

// How long these states may last before they are faults.
constexpr seconds kNodeStartTime{30}, kSchedulingTime{30}, kPodStartTime{300}, kImagePullTime{1800};
constexpr std::chrono::days kCertificateNotice{30};

// Within a severity. An Application comes last, because its message repeats the cause of one of its objects.
constexpr std::string_view kReasonsWorstFirst[] = {"ServerDown",
                                                   "NodeNotReady",
                                                   gitops::fault::kVolumeUnavailable,
                                                   gitops::kUpgradeStopped,
                                                   "CertificateExpired",
                                                   gitops::fault::kOomKilled,
                                                   gitops::fault::kCrashLoop,
                                                   gitops::fault::kImageNotFound,
                                                   gitops::fault::kImagePullDenied,
                                                   gitops::fault::kRegistryUnreachable,
                                                   gitops::fault::kImagePullFailed,
                                                   gitops::fault::kCannotStart,
                                                   gitops::fault::kUnschedulable,
                                                   gitops::fault::kFailed,
                                                   "PodNotReady",
                                                   "VolumeLastCopy",
                                                   "NodePressure",
                                                   "BackupFailed",
                                                   "BackupStale",
                                                   "VolumeDegraded",
                                                   "VolumeNotReplicated",
                                                   "CertificateExpiring",
                                                   gitops::fault::kImagePulling,
                                                   "UpgradeInProgress"};

Cause cause_about(const Json& object, const std::string& kind, Severity severity, std::string reason,
                  const std::string& predicate) {
  const std::string ns = json::str(object, {"metadata", "namespace"}), name = json::str(object, {"metadata", "name"});
  return {severity, std::move(reason), kind, ns, name, kind + " " + api::make_key(ns, name) + predicate};
}

std::string as_detail(const std::string& message) { return message.empty() ? "" : ": " + message; }

// When a condition got its status, or else when the object was created.
WallTime time_of_transition(const Json& object, std::string_view type) {
  const std::string created = json::str(object, {"metadata", "creationTimestamp"});
  return parse_rfc3339(json::str(api::find_condition(object, type), "lastTransitionTime", created))
      .value_or(WallTime());
}

std::string server_name(const std::string& address, const std::vector<Json>& nodes) {
  for (const Json& node : nodes)
    for (const Json& entry : json::list_of(json::find(node, "status"), "addresses"))
      if (json::str(entry, "address") == address) return json::str(node, {"metadata", "name"});
  return address;
}

}  // namespace

Json Cause::to_json() const {
  Json out;
  out["severity"] = severity == Severity::kCritical  ? kCriticalCause
                    : severity == Severity::kWarning ? kWarningCause
                                                     : kInfoCause;
  out["reason"] = reason;
  out["kind"] = kind;
  if (!ns.empty()) out["namespace"] = ns;
  out["name"] = name;
  out["message"] = message;
  if (!log.empty()) out["log"] = log;
  return out;
}

void sort_worst_first(Causes& causes) {
  std::ranges::sort(causes, {}, [](const Cause& cause) {
    const auto rank = std::ranges::find(kReasonsWorstFirst, cause.reason) - std::begin(kReasonsWorstFirst);
    return std::tuple(cause.severity, rank, std::string_view(cause.ns), std::string_view(cause.name));
  });
}

PodVerdict judge_pod(const Json& pod, WallTime now) {
  const std::string status_reason = json::str(pod, {"status", "reason"});
  // The pod through which a backup reaches volumes has no image, and never runs.
  const bool is_placeholder = status_reason == "Standby" || status_reason == "Fetched" ||
                              json::find(pod, {"metadata", "labels"}).contains(api::volume_copy::kHolder);
  const bool has_owner = !json::find(pod, {"metadata", "ownerReferences"}).empty();
  PodVerdict verdict{.is_ready = api::is_pod_ready(pod)};
  // A controller replaces a pod that has failed, or reports the failure itself.
  if (is_placeholder || api::is_pod_deleting(pod) || (api::is_pod_terminal(pod) && has_owner) ||
      gitops::annotation_in(pod, "skerry.io/health") == "ignore")
    return verdict;

  const auto report_after = [&](WallTime time, Severity severity, const std::string& reason, const std::string& text) {
    if (now < time) verdict.recheck = time;
    else verdict.cause = cause_about(pod, "Pod", severity, reason, text);
  };
  const auto fault = gitops::pod_fault(pod, now);
  const WallTime unready_since = time_of_transition(pod, "Ready");
  if (!fault || fault->reason == gitops::fault::kRestarted) {
    if (!verdict.is_ready && !api::is_pod_terminal(pod))
      report_after(unready_since + kPodStartTime, Severity::kCritical, "PodNotReady",
                   " is not ready" + as_detail(json::str(api::find_condition(pod, "Ready"), "message")));
  } else if (fault->reason == gitops::fault::kImagePulling) {
    report_after(unready_since + kImagePullTime, Severity::kWarning, fault->reason, ": " + fault->message);
  } else if (fault->reason == gitops::fault::kUnschedulable) {
    report_after(time_of_transition(pod, "PodScheduled") + kSchedulingTime, Severity::kCritical, fault->reason,
                 ": " + fault->message);
  } else if (fault->reason != gitops::fault::kVolumeUnavailable) {  // the claim reports that
    const Severity severity = fault->reason == gitops::fault::kFailed ? Severity::kWarning : Severity::kCritical;
    verdict = {cause_about(pod, "Pod", severity, fault->reason, ": " + fault->message), false, fault->until};
  }
  return verdict;
}

std::optional<Cause> node_cause(const Json& node, WallTime now, std::optional<WallTime>& recheck) {
  const Json& ready = api::find_condition(node, "Ready");
  const std::string status = json::str(ready, "status");
  if (status == "Unknown") return cause_about(node, "Node", Severity::kCritical, "NodeNotReady", " is unreachable");
  if (status != "True") {
    if (const WallTime deadline = time_of_transition(node, "Ready") + kNodeStartTime; now < deadline) {
      recheck = deadline;
      return std::nullopt;
    }
    return cause_about(node, "Node", Severity::kCritical, "NodeNotReady",
                       " is not ready" + as_detail(json::str(ready, "message")));
  }
  for (const std::string type : {"DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable"})
    if (api::condition_is_true(node, type))
      return cause_about(node, "Node", Severity::kWarning, "NodePressure", " reports " + type);
  return std::nullopt;
}

std::string node_version(const Json& node) {
  const std::string runtime = json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"});
  return runtime.substr(runtime.rfind('/') + 1);
}

Causes server_causes(const Json& slice, const std::vector<Json>& nodes) {
  std::set<std::string> serving;
  for (const Json& endpoint : json::list_of(slice, "endpoints"))
    for (const std::string& address : json::strings(json::find(endpoint, "addresses"))) serving.insert(address);
  const auto urls = api::servers_in(json::str(slice, {"metadata", "annotations", api::kServersAnnotation}));
  Causes causes;
  if (urls.size() < 2) return causes;
  for (const std::string& url : urls) {
    std::string address = url.substr(0, url.rfind(':'));
    address.erase(0, address.rfind('/') + 1);
    std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    if (serving.contains(address)) continue;
    const std::string name = server_name(address, nodes);
    causes.push_back({Severity::kCritical, "ServerDown", "Server", "", name,
                      "Server " + name + " is down (" + url + " does not serve the API)"});
  }
  return causes;
}

std::optional<Cause> claim_cause(const Json& claim) {
  const auto about = [&](Severity severity, const char* reason, const std::string& message) {
    Cause cause = cause_about(claim, "PersistentVolumeClaim", severity, reason, "");
    cause.message = "In namespace " + cause.ns + ", claim " + cause.name + ": " + message;
    return cause;
  };
  if (json::str(claim, {"status", "phase"}) == "Lost")
    return about(Severity::kCritical, gitops::fault::kVolumeUnavailable, "its volume is lost");
  if (api::condition_is_true(claim, api::volume_data::kUnavailable)) {
    const Json& condition = api::find_condition(claim, api::volume_data::kUnavailable);
    const bool is_restoring = json::str(condition, "reason") == api::volume_data::kBeingRestored;
    return about(is_restoring ? Severity::kInfo : Severity::kCritical, gitops::fault::kVolumeUnavailable,
                 json::str(condition, "message"));
  }
  if (api::condition_is_true(claim, api::volume_data::kNotReplicated))
    return about(Severity::kWarning, "VolumeNotReplicated",
                 json::str(api::find_condition(claim, api::volume_data::kNotReplicated), "message"));
  namespace replication = api::replication;
  const Json &replicated = api::find_condition(claim, replication::kReplicated),
             &degraded = api::find_condition(claim, replication::kDegraded);
  if (api::condition_is_true(claim, replication::kLastCopy))
    return about(Severity::kWarning, "VolumeLastCopy", "it runs on its last copy. " + json::str(replicated, "message"));
  if (json::str(degraded, "status") == "True")
    return about(json::str(degraded, "reason") == replication::kSyncing ? Severity::kInfo : Severity::kWarning,
                 "VolumeDegraded", json::str(replicated, "message"));
  return std::nullopt;
}

std::optional<Cause> upgrade_cause(const Json& plan) {
  const gitops::Health health = gitops::health_of(plan);
  if (health.state == gitops::Health::kHealthy) return std::nullopt;
  const bool has_stopped = health.state == gitops::Health::kDegraded;
  return cause_about(plan, "UpgradePlan", has_stopped ? Severity::kCritical : Severity::kInfo,
                     has_stopped ? gitops::kUpgradeStopped : "UpgradeInProgress", ": " + health.message);
}

std::optional<Cause> backup_cause(const Json& schedule) {
  const Json& status = json::find(schedule, "status");
  const std::string state = json::str(status, "state"), detail = as_detail(json::str(status, "message"));
  if (state == "RestoreRequired" || state == "Invalid")
    return cause_about(schedule, "BackupSchedule", Severity::kWarning, "BackupFailed", " makes no backups" + detail);
  if (!json::boolean(status, "stale")) return std::nullopt;
  const std::string last = json::str(status, "lastSuccessTime");
  return cause_about(
      schedule, "BackupSchedule", Severity::kWarning, "BackupStale",
      (last.empty() ? " is stale, and has never succeeded" : " is stale, and last succeeded at " + last) + detail);
}

Cause application_cause(const std::string& ns, const std::string& name, std::string_view state,
                        const std::string& phase, const std::string& message) {
  Cause cause{Severity::kCritical, "ApplicationFailed", "Application", ns, name};
  std::string predicate = phase == "Failed" ? " has failed" : " is degraded";
  if (phase == "RolledBack") {
    cause.reason = "ApplicationRolledBack";
    predicate = " was rolled back";
  } else if (state == kSiteProgressing && phase != "Failed") {
    cause.severity = Severity::kInfo;
    cause.reason = "ApplicationProgressing";
    predicate = " is progressing";
  }
  const std::string shown = ns == gitops::kAdministratorsNamespace ? name : api::make_key(ns, name);
  cause.message = "Application " + shown + predicate + as_detail(message);
  return cause;
}

bool CertificateLifetime::is_expiring(WallTime now) const {
  // In seconds, because a lifetime of centuries overflows nanoseconds.
  const auto end = std::chrono::floor<seconds>(not_after);
  const seconds lifetime = end - std::chrono::floor<seconds>(not_before);
  return end - std::chrono::floor<seconds>(now) <= std::clamp<seconds>(lifetime / 4, seconds(0), kCertificateNotice);
}

std::optional<Cause> certificate_cause(const CertificateLifetime& certificate, WallTime now) {
  if (!certificate.is_expiring(now)) return std::nullopt;
  const bool has_expired = certificate.not_after <= now;
  const auto [ns, name] = api::split_key(certificate.name);
  return Cause{has_expired ? Severity::kCritical : Severity::kWarning,
               has_expired ? "CertificateExpired" : "CertificateExpiring",
               ns.empty() ? "Certificate" : "Secret",
               ns,
               name,
               (ns.empty() ? "The server's certificate " : "The certificate in Secret ") + certificate.name +
                   (has_expired ? " expired at " : " expires at ") + format_rfc3339(certificate.not_after)};
}

}  // namespace skerry::fleet

#include "kube/health/cause.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "kube/api/object.h"
#include "kube/api/pod.h"

namespace skerry::health {
namespace {

constexpr const char* kSeverityNames[] = {"Critical", "Warning", "Unknown", "Info"};

// Within a severity. An Application is not listed, because its message repeats the cause of one of its objects.
constexpr std::string_view kReasonsWorstFirst[] = {reason::kDatastoreUnavailable,
                                                   "ServerDown",
                                                   reason::kNodeNotReady,
                                                   "DiskFailure",
                                                   reason::kVolumeUnavailable,
                                                   reason::kUpgradeStopped,
                                                   "CertificateExpired",
                                                   reason::kOomKilled,
                                                   reason::kCrashLoop,
                                                   reason::kImageNotFound,
                                                   reason::kImagePullDenied,
                                                   reason::kRegistryUnreachable,
                                                   reason::kImagePullFailed,
                                                   reason::kCannotStart,
                                                   "ReplicaFailure",
                                                   reason::kUnschedulable,
                                                   reason::kFailed,
                                                   reason::kNotReady,
                                                   "VolumeDamaged",
                                                   "VolumeLastCopy",
                                                   "VolumeCopySetAside",
                                                   "NodeBackupSetAside",
                                                   "NodeBackupOnlyCopy",
                                                   "DuplicateMachine",
                                                   reason::kPodNetworkFault,
                                                   reason::kNodePressure,
                                                   "BackupFailed",
                                                   "BackupDamaged",
                                                   "BackupMissing",
                                                   "BackupStale",
                                                   "BackupDeferred",
                                                   "BackupNotVerified",
                                                   "BackupIncomplete",
                                                   "BackupNotPruned",
                                                   "NodeBackupFailed",
                                                   "NodeBackupDamaged",
                                                   "CronJobFailed",
                                                   "JobFailed",
                                                   "VolumeDegraded",
                                                   "VolumeNotReplicated",
                                                   "CertificateExpiring",
                                                   reason::kImagePulling,
                                                   "UpgradeInProgress"};

}  // namespace

const char* severity_name(Severity severity) { return kSeverityNames[static_cast<size_t>(severity)]; }

Severity severity_of(const Json& cause) {
  const std::string name = json::str(cause, "severity");
  for (const Severity severity : {Severity::kCritical, Severity::kUnknown, Severity::kInfo})
    if (name == severity_name(severity)) return severity;
  return Severity::kWarning;
}

Json Cause::to_json() const {
  Json out;
  out["severity"] = severity_name(severity);
  out["reason"] = reason;
  out["kind"] = kind;
  if (!ns.empty()) out["namespace"] = ns;
  out["name"] = name;
  out["message"] = message();
  if (since) out["since"] = format_rfc3339(*since);
  if (!application.empty()) out["application"] = application;
  if (!log.empty()) out["log"] = log;
  return out;
}

void sort_worst_first(Causes& causes) {
  std::ranges::stable_sort(causes, {}, [](const Cause& cause) {
    const auto rank = std::ranges::find(kReasonsWorstFirst, cause.reason) - std::begin(kReasonsWorstFirst);
    return std::tuple(cause.severity, rank, std::string_view(cause.ns), std::string_view(cause.name));
  });
}

Cause cause_about(const Json& object, const std::string& kind, Severity severity, std::string reason,
                  const std::string& predicate, std::string detail) {
  const std::string ns = json::str(object, {"metadata", "namespace"}), name = json::str(object, {"metadata", "name"});
  std::string summary = kind + " " + api::make_key(ns, name) + (predicate.empty() ? "" : " " + predicate);
  return {severity, std::move(reason), kind, ns, name, std::move(summary), std::move(detail)};
}

Cause cause_from_condition(const Json& object, const std::string& kind, Severity severity, std::string reason,
                           const std::string& predicate, const std::string& type) {
  Cause cause = cause_about(object, kind, severity, std::move(reason), predicate,
                            json::str(api::find_condition(object, type), "message"));
  cause.since = transition_time(object, type);
  cause.condition = type;
  return cause;
}

Cause not_checked(const std::string& what, const Error& error) {
  return {.severity = Severity::kUnknown,
          .reason = reason::kNotChecked,
          .name = what,
          .summary = "Cannot read the " + what,
          .detail = error.message,
          .may_be_brief = true};
}

std::optional<WallTime> transition_time(const Json& object, std::string_view type) {
  const std::string created = json::str(object, {"metadata", "creationTimestamp"});
  return parse_rfc3339(json::str(api::find_condition(object, type), "lastTransitionTime", created));
}

bool is_ignored(const Json& object) {
  return json::str(object, {"metadata", "annotations", "skerry.io/health"}) == "ignore";
}

}  // namespace skerry::health

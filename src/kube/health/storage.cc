#include "kube/health/storage.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/replication_reports.h"
#include "kube/api/replication_status.h"
#include "kube/api/site_backups.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"

namespace skerry::health {
namespace {

// The claim of an ephemeral volume belongs to its pod, and always starts empty.
bool may_have_lost_data(const Json& claim) {
  return json::str(claim, {"metadata", "annotations", api::volume_data::kRestoredFrom}).empty() &&
         std::ranges::none_of(json::list_of(json::find(claim, "metadata"), "ownerReferences"),
                              [](const Json& owner) { return json::str(owner, "kind") == "Pod"; });
}

bool has_key_with_prefix(const Json& data, std::string_view prefix) {
  for (auto entry = data.begin(); entry != data.end(); ++entry)
    if (entry.key().starts_with(prefix)) return true;
  return false;
}

// A backup of an earlier version does not say which other namespaces had claims, so any of them may have had data.
bool lacks_list_of_claims(const Json& data) {
  return has_key_with_prefix(data, kUnrecordedNamespaceKey) ||
         (data.contains(kUnlistedClaimsKey) && !has_key_with_prefix(data, kRestoredNamespaceKey));
}

bool lacks_expected_backup(const Json& data) {
  for (auto entry = data.begin(); entry != data.end(); ++entry)
    if (entry.key().starts_with(kExpectedNamespaceKey) &&
        !data.contains(kRestoredNamespaceKey + json::str(data, entry.key())))
      return true;
  return false;
}

std::optional<Cause> unrecorded_claims_cause(const Json& former_site, const Json& claims) {
  const Json& data = json::object_or_empty(json::find(former_site, "data"));
  if (!has_unrecorded_claims(former_site)) return std::nullopt;
  const bool is_unrecorded = lacks_list_of_claims(data);
  std::string names;
  for (const Json& claim : claims) {
    const std::string ns = json::str(claim, {"metadata", "namespace"});
    if (!is_unrecorded && !data.contains(kExpectedNamespaceKey + ns)) continue;
    if (!data.contains(kRestoredNamespaceKey + ns) && !data.contains(kReportedNamespaceKey + ns) &&
        may_have_lost_data(claim))
      names += (names.empty() ? "" : ", ") + ns + "/" + json::str(claim, {"metadata", "name"});
  }
  if (names.empty()) return std::nullopt;
  Cause cause = cause_about(former_site, "ConfigMap", Severity::kWarning, "RestoreIncomplete", "");
  cause.summary = is_unrecorded ? "Claims without a backup may have lost their data"
                                : "The backups of the former machine's claims are not restored";
  cause.detail = "to accept that, run `kubectl -n kube-system annotate configmap " + cause.name +
                 " skerry.io/health=ignore`: " + names;
  return cause;
}

}  // namespace

std::optional<Cause> claim_cause(const Json& claim) {
  namespace data = api::volume_data;
  namespace replication = api::replication;
  const auto field = [&](std::string_view type, const char* key) {
    return json::str(api::find_condition(claim, type), key);
  };
  const auto about = [&](Severity severity, const char* name, std::string_view type, const std::string& detail) {
    Cause cause = cause_about(claim, "PersistentVolumeClaim", severity, name, "", detail);
    cause.summary = "In namespace " + cause.ns + ", claim " + cause.name;
    cause.since = parse_rfc3339(field(type, "lastTransitionTime"));
    return cause;
  };
  if (json::str(claim, {"status", "phase"}) == "Lost")
    return about(Severity::kCritical, reason::kVolumeUnavailable, data::kUnavailable, "its volume is lost");
  if (const Json& condition = data::unavailability(claim); data::is_unavailable(claim))
    return about(json::str(condition, "reason") == data::kBeingRestored ? Severity::kInfo : Severity::kCritical,
                 reason::kVolumeUnavailable, data::kUnavailable, json::str(condition, "message"));
  if (api::condition_is_true(claim, replication::kDataDamaged))
    return about(Severity::kCritical, "VolumeDamaged", replication::kDataDamaged,
                 field(replication::kDataDamaged, "message"));
  if (api::condition_is_true(claim, data::kNotReplicated))
    return about(Severity::kWarning, "VolumeNotReplicated", data::kNotReplicated,
                 field(data::kNotReplicated, "message"));
  const std::string copies = field(replication::kReplicated, "message");
  if (field(replication::kReplicated, "reason") == replication::kUnconfirmed)
    return about(Severity::kCritical, reason::kVolumeUnavailable, replication::kReplicated, copies);
  if (api::condition_is_true(claim, replication::kLastCopy))
    return about(Severity::kWarning, "VolumeLastCopy", replication::kLastCopy, "it runs on its last copy. " + copies);
  if (api::condition_is_true(claim, replication::kCopySetAside))
    return about(Severity::kWarning, reason::kCopySetAside, replication::kCopySetAside,
                 field(replication::kCopySetAside, "message") + ". " + copies);
  if (api::condition_is_true(claim, replication::kDegraded))
    return about(
        field(replication::kDegraded, "reason") == replication::kSyncing ? Severity::kInfo : Severity::kWarning,
        "VolumeDegraded", replication::kDegraded, copies);
  return std::nullopt;
}

bool has_unrecorded_claims(const Json& config_map) {
  const Json& data = json::object_or_empty(json::find(config_map, "data"));
  return !is_ignored(config_map) && (lacks_list_of_claims(data) || lacks_expected_backup(data));
}

std::optional<Cause> restore_cause(const Json& config_map, const Json& claims) {
  if (json::str(config_map, {"metadata", "name"}) == kFormerSiteMap) return unrecorded_claims_cause(config_map, claims);
  const Json& data = json::object_or_empty(json::find(config_map, "data"));
  Cause cause = cause_about(config_map, "ConfigMap", Severity::kWarning, "RestoreIncomplete", "");
  if (cause.name == api::site_backups::kDiscoveredMap && data.contains(api::site_backups::kDiscoveryPending)) {
    cause.severity = Severity::kUnknown;
    cause.reason = reason::kNotChecked;
    cause.summary = "The site has not listed its bucket yet, so it may have backups to restore";
    return cause;
  }
  if (cause.name == api::site_backups::kDiscoveredMap && !data.empty()) {
    cause.summary = "Namespaces with backups are not restored";
    for (const auto& entry : data.items()) cause.detail += (cause.detail.empty() ? "" : ", ") + entry.key();
    cause.detail.insert(
        0, "create a BackupSchedule in each, or accept that with `kubectl -n kube-system delete configmap " +
               cause.name + "`: ");
    return cause;
  }
  if (cause.name != kNotRestoredMap || data.empty()) return std::nullopt;
  cause.summary = "A restore is incomplete";
  for (const auto& entry : data.items())
    cause.detail += (cause.detail.empty() ? "" : "; ") + json::str(data, entry.key());
  // The remedy comes first, because a report shortens the message.
  cause.detail.insert(0, "to accept that, run `kubectl -n kube-system delete configmap " + cause.name + "`: ");
  return cause;
}

}  // namespace skerry::health

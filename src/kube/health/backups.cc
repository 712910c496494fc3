// backup_cause() of storage.h.
#include <algorithm>

#include "kube/health/left_out.h"
#include "kube/health/storage.h"
#include "lib/base/strings.h"

namespace skerry::health {
namespace {

// An annotation of a BackupSchedule: the claims whose data need not be in its backups, separated by commas.
constexpr char kAcceptLeftOut[] = "skerry.io/accept-left-out";

std::optional<Cause> left_out_cause(const Json& schedule) {
  const std::vector<std::string> claims = json::strings(json::find(schedule, {"status", "claimsLeftOut"}));
  const std::string accepted = json::str(schedule, {"metadata", "annotations", kAcceptLeftOut});
  std::vector<std::string> unaccepted = claims;
  for (const std::string_view claim : split(accepted, ',')) std::erase(unaccepted, trim(claim));
  if (unaccepted.empty()) return std::nullopt;
  for (std::string& entry : unaccepted) entry = left_out_label(entry);
  Cause cause = cause_about(schedule, "BackupSchedule", Severity::kWarning, "BackupIncomplete",
                            "has left out the data of " + join(unaccepted, ", "));
  cause.detail = "to accept that, run `kubectl -n " + cause.ns + " annotate --overwrite backupschedule " + cause.name +
                 " " + kAcceptLeftOut + "=" + join(claims, ",") + "`";
  return cause;
}

}  // namespace

std::optional<Cause> backup_cause(const Json& schedule) {
  const Json& status = json::find(schedule, "status");
  const auto warning = [&](const char* reason, const std::string& predicate) {
    return cause_about(schedule, "BackupSchedule", Severity::kWarning, reason, predicate, json::str(status, "message"));
  };
  const std::string state = json::str(status, "state"), last = json::str(status, "lastSuccessTime");
  if (state == "RestoreRequired" || state == "Invalid") return warning("BackupFailed", "makes no backups");
  const std::vector<std::string> backups = json::strings(json::find(status, "backups"));
  const std::vector<std::string> damaged = json::strings(json::find(status, "damagedBackups"));
  if (!backups.empty() && std::ranges::count(damaged, backups.front()) > 0)
    return warning("BackupDamaged", "cannot restore its newest backup");
  if (json::boolean(status, "stale"))
    return warning("BackupStale",
                   "is stale, and " + (last.empty() ? "has never succeeded" : "last succeeded at " + last));
  if (status.contains("backups") && backups.empty() &&
      (status.contains("lastScheduleTime") || status.contains("lostBackup")))
    return warning("BackupStale", "has no backups left");
  if (status.contains("lostBackup")) return warning("BackupMissing", "has lost its newest or its last verified backup");
  if (const std::string why = json::str(status, "deferred"); !why.empty())
    return cause_about(schedule, "BackupSchedule", Severity::kWarning, "BackupDeferred", "waits for the uplink", why);
  if (!json::str(status, "verificationError").empty()) return warning("BackupNotVerified", "has an unverified backup");
  if (auto cause = left_out_cause(schedule)) return cause;
  if (status.contains("pruneError")) return warning("BackupNotPruned", "cannot delete its expired backups");
  if (damaged.empty()) return std::nullopt;
  return cause_about(schedule, "BackupSchedule", Severity::kWarning, "BackupDamaged",
                     "has older backups that failed verification",
                     "status.damagedBackups lists them until they expire");
}

}  // namespace skerry::health

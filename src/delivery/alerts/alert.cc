#include "delivery/alerts/alert.h"

#include <algorithm>

#include "delivery/fleet/protocol/report.h"
#include "kube/health/cluster.h"
#include "kube/health/delivery.h"
#include "lib/base/strings.h"

namespace skerry::alerts {
namespace {

constexpr size_t kMaxDescriptionBytes = 600;

AlertPtr make_alert(const Rule& rule, std::string subject, std::string_view description, api::Labels labels) {
  return std::make_shared<const Alert>(
      Alert{rule.name, std::move(subject), fleet::short_line(description, kMaxDescriptionBytes), std::move(labels)});
}

// Returns nothing if the site is degraded only by causes that have alerts of their own.
std::optional<std::string> describe_degradation(const Json& status) {
  if (json::str(status, "health") != fleet::kSiteDegraded) return std::nullopt;
  const Json& causes = json::list_of(status, "causes");
  for (const Json& cause : causes) {
    const std::string reason = json::str(cause, "reason");
    if (!health::is_fault(health::severity_of(cause)) || reason == kBackupStale.name ||
        reason == kCertificateExpiring.name)
      continue;
    const std::vector<std::string> log = json::strings(json::find(cause, "log"));
    return json::str(cause, "message") + (log.empty() ? "" : "; last log line: " + log.back());
  }
  if (!causes.empty() && json::str(status, "revisionHealth") != fleet::kSiteDegraded) return std::nullopt;
  return json::str(status, "message", "The site reports no cause");
}

std::string describe_stale_backup(const Json& backup) {
  const std::string success = json::str(backup, "lastSuccessTime"), message = json::str(backup, "message");
  return "BackupSchedule " + api::make_key(json::str(backup, "namespace"), json::str(backup, "name")) +
         (success.empty() ? " has never succeeded" : " last succeeded at " + success) +
         (message.empty() ? "" : ": " + message);
}

void keep_earliest(std::optional<WallTime>& earliest, WallTime time) {
  earliest = std::min(earliest.value_or(time), time);
}

}  // namespace

const Rule* find_rule(std::string_view name) {
  const auto found = std::ranges::find(kRules, name, &Rule::name);
  return found == kRules.end() ? nullptr : &*found;
}

bool is_fleet_alert(std::string_view name) {
  const Rule* rule = find_rule(name);
  return rule != nullptr && rule->is_about_fleet;
}

std::optional<SiteCondition> evaluate_site(const api::Object& site) {
  const Json object = site.json();
  const Json& status = json::find(object, "status");
  if (json::boolean(object, {"spec", "revoked"}) || !status.contains("health")) return std::nullopt;

  SiteCondition condition{.online = json::str(status, "state") != "Offline",
                          .degraded = json::str(status, "health") == fleet::kSiteDegraded};
  const auto raise = [&](const Rule& rule, const std::string& description) {
    condition.alerts.push_back(make_alert(rule, site.meta().name, description, site.meta().labels));
  };
  if (!condition.online) raise(kSiteOffline, "The hub last heard from the site at " + json::str(status, "seen"));
  if (const auto description = describe_degradation(status)) raise(kSiteDegraded, *description);
  const Json& causes = json::list_of(status, "causes");
  const auto unknown = std::find_if(causes.begin(), causes.end(), [](const Json& cause) {
    return health::severity_of(cause) == health::Severity::kUnknown;
  });
  if (unknown != causes.end()) raise(kSiteHealthUnknown, json::str(*unknown, "message"));

  std::vector<std::string> stale, expiring;
  for (const Json& backup : json::list_of(status, "backups")) {
    keep_earliest(condition.oldest_backup, parse_rfc3339(json::str(backup, "lastSuccessTime")).value_or(WallTime()));
    if (json::boolean(backup, "stale")) stale.push_back(describe_stale_backup(backup));
  }
  for (const Json& certificate : json::list_of(status, "certificates")) {
    const std::string end = json::str(certificate, "notAfter");
    if (const auto time = parse_rfc3339(end)) keep_earliest(condition.first_expiry, *time);
    if (json::boolean(certificate, "expiring"))
      expiring.push_back("Certificate " + json::str(certificate, "name") + " is valid until " + end);
  }
  if (stale.empty())  // A schedule that has lost all its backups is not overdue yet.
    for (const Json& cause : causes)
      if (json::str(cause, "reason") == kBackupStale.name) stale.push_back(json::str(cause, "message"));
  if (!stale.empty()) raise(kBackupStale, join(stale, "; "));
  if (!expiring.empty()) raise(kCertificateExpiring, join(expiring, "; "));
  return condition;
}

AlertPtr evaluate_fleet(const api::Object& fleet) {
  const Json object = fleet.json();
  const auto cause = health::fleet_cause(object);
  if (!cause) return nullptr;
  if (cause->reason == health::reason::kFleetFailed) return make_alert(kFleetFailed, cause->name, cause->detail, {});
  return make_alert(kRolloutStopped, fleet::short_line(json::str(object, {"status", "revision"}), 64), cause->detail,
                    {});
}

AlertPtr evaluate_datastore(const Json& probe, WallTime now) {
  auto cause = health::datastore_cause(probe, now);
  if (!cause || !health::is_fault(cause->severity)) cause = health::shortage_cause(probe);
  if (!cause || cause->severity != health::Severity::kCritical) return nullptr;
  return make_alert(kHubDatastoreUnavailable, "hub", cause->message(), {});
}

}  // namespace skerry::alerts

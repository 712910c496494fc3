// The alerts that a Site or the Fleet raises by its status, and that of the hub's datastore. Pure.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/clock.h"

namespace skerry::alerts {

struct Rule {
  std::string_view name;
  std::string_view severity;  // Fixed, because Alertmanager identifies an alert by its labels.
  bool is_about_fleet = false;
};

inline constexpr Rule kSiteOffline{"SiteOffline", "critical"}, kSiteDegraded{"SiteDegraded", "warning"},
    kBackupStale{"BackupStale", "warning"}, kCertificateExpiring{"CertificateExpiring", "warning"},
    kRolloutStopped{"RolloutStopped", "critical", true}, kFleetFailed{"FleetFailed", "critical", true},
    kSiteHealthUnknown{"SiteHealthUnknown", "warning"},
    kHubDatastoreUnavailable{"HubDatastoreUnavailable", "critical", true};
// It always fires, so that its absence shows a silent hub. Only a receiver that names it gets it.
inline constexpr Rule kWatchdog{"Watchdog", "none", true};
inline constexpr std::array kRules{kSiteOffline,    kSiteDegraded, kBackupStale,       kCertificateExpiring,
                                   kRolloutStopped, kFleetFailed,  kSiteHealthUnknown, kHubDatastoreUnavailable,
                                   kWatchdog};

// Returns null for an unknown name.
const Rule* find_rule(std::string_view name);
bool is_fleet_alert(std::string_view name);

struct Alert {
  std::string_view name{};    // of a rule
  std::string subject{};      // the name of a site or the Fleet, or the revision of a stopped rollout
  std::string description{};  // one line of printable ASCII
  api::Labels site_labels{};

  bool operator==(const Alert&) const = default;
};
using AlertPtr = std::shared_ptr<const Alert>;
using Alerts = std::vector<AlertPtr>;

struct SiteCondition {
  bool online = false, degraded = false;
  std::optional<WallTime> oldest_backup{};  // The epoch, if a schedule has never succeeded.
  std::optional<WallTime> first_expiry{};
  Alerts alerts{};
};

// Returns nothing for a site that is revoked or has never reported. An offline site keeps the alerts of its last
// report, because nothing shows that they have ended.
std::optional<SiteCondition> evaluate_site(const api::Object& site);
// Returns null unless the rollout has stopped or the Fleet has failed.
AlertPtr evaluate_fleet(const api::Object& fleet);
// `probe` is an answer of health::kDatastorePath. Returns null unless the hub's datastore is full, fails or hangs.
AlertPtr evaluate_datastore(const Json& probe, WallTime now);

}  // namespace skerry::alerts

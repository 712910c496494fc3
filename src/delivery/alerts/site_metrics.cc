#include "delivery/alerts/site_metrics.h"

namespace skerry::alerts {

void add_site_metrics(const std::map<std::string, SiteCondition>& sites, Exposition& out) {
  const auto timestamp = [](WallTime time) { return std::chrono::floor<seconds>(time).time_since_epoch().count(); };
  for (const auto& [name, site] : sites) {
    const Exposition::Labels labels{{"site", name}};
    out.add("skerry_site_online", labels, site.online ? 1 : 0);
    out.add("skerry_site_degraded", labels, site.degraded ? 1 : 0);
    if (site.oldest_backup) out.add("skerry_site_backup_timestamp_seconds", labels, timestamp(*site.oldest_backup));
    if (site.first_expiry)
      out.add("skerry_site_certificate_expiry_timestamp_seconds", labels, timestamp(*site.first_expiry));
    for (const AlertPtr& alert : site.alerts)
      out.add("skerry_site_alert", {{"alert", std::string(alert->name)}, {"site", name}}, 1);
  }
}

}  // namespace skerry::alerts

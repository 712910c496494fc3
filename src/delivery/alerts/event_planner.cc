#include "delivery/alerts/event_planner.h"

#include <algorithm>

#include "delivery/alerts/payload.h"

namespace skerry::alerts {

bool EventPlanner::take_from_budget(MonoTime now) {
  const MonoTime full_at = std::max(full_at_, now) + kRefill;
  if (full_at > now + kBurst * kRefill) return false;
  full_at_ = full_at;
  return true;
}

std::vector<PlannedEvent> EventPlanner::plan(const Notification& notification, MonoTime now) {
  const std::string& name = notification.group.at("alertname");
  std::vector<PlannedEvent> events;
  const auto add = [&](const std::string& site, bool has_ended, const std::string& message) {
    events.push_back({site, has_ended ? "Normal" : "Warning", has_ended ? name + "Resolved" : name, message});
  };
  std::vector<std::string> firing, resolved;
  for (const Notice& notice : notification.notices) {
    if (!notice.is_news) continue;
    const bool has_ended = notice.ended.has_value();
    const std::string message =
        has_ended ? "The alert that started at " + format_rfc3339(notice.started) + " is resolved" : notice.description;
    if (name == kRolloutStopped.name) add("", has_ended, notice.subject + ": " + message);
    else if (is_fleet_alert(name)) add("", has_ended, message);
    else if (take_from_budget(now)) add(notice.subject, has_ended, message);
    else (has_ended ? resolved : firing).push_back(notice.subject);
  }
  if (!firing.empty()) add("", false, "Also firing for " + count_sites(firing));
  if (!resolved.empty()) add("", true, "Also resolved for " + count_sites(resolved));
  return events;
}

}  // namespace skerry::alerts

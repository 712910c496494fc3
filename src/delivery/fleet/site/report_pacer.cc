#include "delivery/fleet/site/report_pacer.h"

#include <algorithm>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

constexpr seconds kHubReportInterval{3};  // a hub disconnects a site that keeps reporting more often

Json urgent_part(const Json& report) {
  Json urgent = Json::object();
  for (const char* key : {"tree", "revision", "health", "excused", "held", "heldUntil", "waiting", "problem", "nodes",
                          "versions", "namespacesWithoutBackups", "claimsListed"})
    urgent[key] = json::find(report, key);
  for (const Json& cause : json::list_of(report, "causes"))
    if (json::str(cause, "severity") != kInfoCause)
      urgent["causes"].push_back(json::str(cause, "reason") + " " + json::str(cause, "namespace") + "/" +
                                 json::str(cause, "name") + (cause.contains("log") ? " with log" : ""));
  for (const Json& backup : json::list_of(report, "backups"))
    urgent["backups"].push_back(json::str(backup, "lastSuccessTime"));
  return urgent;
}

Json messages_in_report(const Json& report) {
  Json messages;
  messages.push_back(json::find(report, {"applications", "others"}));
  for (const Json& cause : json::list_of(report, "causes")) messages.push_back(json::str(cause, "message"));
  return messages;
}

}  // namespace

ReportPacer::ReportPacer(seconds heartbeat)
    : period_(kBeatsPerPeriod * std::min(heartbeat, kHeartbeat)),
      cost_(std::clamp(heartbeat, kHubReportInterval, kHeartbeat)) {}

MonoTime ReportPacer::due(const Json& report, MonoTime now) const {
  const Json urgent = urgent_part(report);
  if (urgent == urgent_) {
    const MonoTime next_period = last_sent_ + period_;
    if (messages_in_report(report) == messages_) return next_period;
    return std::min<MonoTime>(next_period,
                              std::max<MonoTime>(last_sent_ + kHubReportInterval, paid_until_ - kBurst / 2 * cost_));
  }
  if (urgent["tree"] != json::find(urgent_, "tree")) return now;
  return std::max(now, paid_until_ - kBurst * cost_);
}

void ReportPacer::sent(const Json& report, MonoTime now) {
  Json urgent = urgent_part(report), messages = messages_in_report(report);
  if (urgent["tree"] != json::find(urgent_, "tree")) paid_until_ = now;  // a rollout waits for what follows
  if (urgent != urgent_ || messages != messages_) paid_until_ = std::max(paid_until_, now) + cost_;
  urgent_ = std::move(urgent);
  messages_ = std::move(messages);
  last_sent_ = now;
}

}  // namespace skerry::fleet

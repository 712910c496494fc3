#include "delivery/fleet/site/report_watchdog.h"

#include <algorithm>
#include <utility>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/report_pacer.h"
#include "kube/health/cluster.h"

namespace skerry::fleet {

ReportWatchdog::ReportWatchdog(const Clock& clock, seconds heartbeat, std::function<Json()> probe_datastore, Send send)
    : clock_(clock),
      interval_(std::clamp(heartbeat, seconds(3), seconds(15))),
      lifetime_(ReportPacer::kBeatsPerPeriod * std::min(heartbeat, kHeartbeat) + kAllowedDelay),
      probe_datastore_(std::move(probe_datastore)),
      send_(std::move(send)) {}

void ReportWatchdog::start() {
  thread_ = Thread("site watchdog", [this] {
    while (wait_for_next_check()) check();
  });
}

void ReportWatchdog::stop() {
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
  }
  stopping_.notify_all();
  thread_.join();
}

bool ReportWatchdog::wait_for_next_check() {
  MutexLock lock(mutex_);
  if (!stopped_) stopping_.wait_until(lock.native(), SystemClock().mono() + interval_);
  return !stopped_;
}

void ReportWatchdog::send(const Json& report, PlanFacts facts) {
  const MutexLock lock(mutex_);
  report_ = json::dump(report);
  facts_ = std::move(facts);
  reported_ = clock_.mono();
  send_amended();
}

void ReportWatchdog::check() {
  const Json probe = probe_datastore_ ? probe_datastore_() : Json();
  std::optional<health::Cause> cause = health::datastore_cause(probe, clock_.now());
  if (cause && !health::is_fault(cause->severity)) return;  // The next check shows whether it was only slow.

  const MutexLock lock(mutex_);
  if (report_.empty()) return;
  if (!cause && clock_.mono() > reported_ + lifetime_)
    cause = health::Cause{.severity = health::Severity::kUnknown,
                          .reason = "ReportStale",
                          .summary = "The site is connected, but has stopped checking its health",
                          .since = clock_.now()};
  Causes of_members = health::member_causes(probe);
  timer_.update(of_members, clock_.now());
  if ((cause ? cause->summary : "") == (cause_ ? cause_->summary : "") &&
      std::ranges::equal(of_members, of_members_, {}, &Cause::summary, &Cause::summary))
    return;
  of_members_ = std::move(of_members);
  cause_ = std::move(cause);
  send_amended();
}

void ReportWatchdog::send_amended() {
  Json report = json::parse_json(report_).value_or(Json());
  const auto put_first = [&](const Cause& cause) {
    Json causes = json::list_of(report, "causes");
    causes.insert(causes.begin(), cause.to_json());
    report["causes"] = std::move(causes);
  };
  // The report names a dead server only until its heartbeat expires. The probe's cause then follows without a gap.
  const bool has_server_down = std::ranges::any_of(
      json::list_of(report, "causes"), [](const Json& cause) { return json::str(cause, "reason") == "ServerDown"; });
  for (const Cause& cause : of_members_)
    if (!has_server_down || cause.reason != "ServerDown") put_first(cause);
  if (cause_) {
    put_first(*cause_);
    // The hub shows the problem first, and a failed datastore explains it.
    if (report.contains("problem") && health::is_fault(cause_->severity)) report["problem"] = cause_->message();
    // A wave must not pass on a report that may be stale.
    if (json::str(report, "health") == kSiteHealthy) report["health"] = kSiteProgressing;
  }
  send_(json::dump(bounded_report(report)), facts_);
}

}  // namespace skerry::fleet

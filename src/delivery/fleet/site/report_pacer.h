// ReportPacer: when a site sends its report. Each report is a write at the hub, and traffic that may be metered. Pure.
//
// A change of revision or health, a new or ended fault and a node's new version are urgent. A changed message follows
// after a few seconds, and counts wait for the periodic report. A site whose health flaps uses up a burst, and then
// sends one report for each heartbeat. Messages may use only half of the burst, so that they never delay a fault.
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::fleet {

class ReportPacer {
 public:
  static constexpr int kBeatsPerPeriod = 6, kBurst = 20;

  explicit ReportPacer(seconds heartbeat);

  // When this bounded report should be sent, if nothing changes until then.
  MonoTime due(const Json& report, MonoTime now) const;
  void sent(const Json& report, MonoTime now);

 private:
  const seconds period_, cost_;
  Json urgent_, messages_;  // of the last report that was sent
  MonoTime last_sent_{}, paid_until_{};
};

}  // namespace skerry::fleet

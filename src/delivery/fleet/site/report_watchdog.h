// ReportWatchdog: passes a site's reports on to its uplink, and amends the last one when it is no longer true.
//
// A datastore that hangs also blocks the reconciler that makes the reports, while heartbeats continue. The hub would
// then show the last report, which is usually Healthy, for as long as that lasts. It also adds the faults of other
// servers, which only the datastore's probe shows. Thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "delivery/fleet/plan/facts.h"
#include "delivery/fleet/site/causes.h"
#include "lib/base/thread.h"

namespace skerry::fleet {

class ReportWatchdog {
 public:
  // A report is stale when the periodic one is this late.
  static constexpr seconds kAllowedDelay{60};

  using Send = std::function<void(std::string report, PlanFacts facts)>;
  // `probe_datastore` answers like health::kDatastorePath, and may be null. `send` must not block.
  ReportWatchdog(const Clock& clock, seconds heartbeat, std::function<Json()> probe_datastore, Send send);
  ~ReportWatchdog() { stop(); }
  // Calls check() periodically on a thread of its own, because a hung datastore can block all threads of a pool.
  void start();
  void stop();

  void send(const Json& report, PlanFacts facts);
  void check();

 private:
  bool wait_for_next_check();
  void send_amended() REQUIRES_LOCK(mutex_);

  const Clock& clock_;
  const seconds interval_, lifetime_;
  const std::function<Json()> probe_datastore_;
  const Send send_;

  Mutex mutex_;
  std::string report_ GUARDED_BY(mutex_);
  PlanFacts facts_ GUARDED_BY(mutex_);
  MonoTime reported_ GUARDED_BY(mutex_);
  std::optional<health::Cause> cause_ GUARDED_BY(mutex_);
  CauseTimer timer_ GUARDED_BY(mutex_);
  Causes of_members_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
  ConditionVariable stopping_;
  Thread thread_;
};

}  // namespace skerry::fleet

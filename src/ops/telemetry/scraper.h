// Scraper: scrapes each of a changing set of targets at its interval. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/fair_shares.h"
#include "ops/telemetry/monitor.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::telemetry {

struct MonitoredTarget {
  client::ObjectReference monitor{};
  Target target{};
};
using Targets = std::map<client::Key, std::shared_ptr<const MonitoredTarget>>;

class Scraper final : client::Reconciler {
 public:
  // The references outlive it.
  Scraper(client::AddOnContext& context, Pipeline& pipeline, client::EventRecorder& events);
  void start() { queue_.start(); }
  void stop();

  // The series of the targets that are gone are marked as stale.
  void set_targets(Targets targets);

 private:
  // Only the reconcile of its key uses it.
  struct Memory {
    SeriesTracker series{};
    int failures = 0;  // in a row
    MonoTime report_due{};
  };

  Result<client::Outcome> reconcile(const client::Key& key) override;
  // Returns the error, or "".
  std::string scrape(const MonitoredTarget& monitored, SeriesTracker& series);
  std::string queue_samples(const std::function<Scraped(WallTime)>& convert);

  client::AddOnContext& context_;
  Pipeline& pipeline_;
  client::EventRecorder& events_;
  FairShares turns_;  // by namespace
  std::atomic<bool> stopped_{false};
  std::array<Mutex, 64> by_namespace_;  // Only one page of a namespace waits for last_stamp_.
  Guarded<WallTime> last_stamp_;        // Its lock is held while a page is converted.
  Guarded<Targets> targets_;
  Guarded<std::map<client::Key, Memory>> memories_;
  client::Controller queue_;
};

}  // namespace skerry::telemetry

// Turns the responses of one target into samples, by the rules of a Prometheus server. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "ops/telemetry/relabel.h"

namespace skerry::telemetry {

struct ScrapeRules {
  Labels target{};    // job, instance and others
  Labels external{};  // for series that lack them
  Labels forced{};    // whatever the page and the rules say
  bool honors_labels = false, honors_timestamps = false;
  Relabeler metric_rules{};
  uint64_t sample_limit = 0;  // 0: none
};

struct Scraped {
  std::vector<Message> requests{};
  std::string error{};  // If it is set, `up` is 0.
};

// It remembers the series of the last scrape, to mark those as stale that end.
class SeriesTracker {
 public:
  // `body` is in the text format. The scrape fails once `is_cancelled` returns true.
  Scraped add_scrape(const ScrapeRules& rules, const Result<std::string>& body, WallTime time,
                     std::chrono::nanoseconds duration, const std::function<bool()>& is_cancelled);
  // For a target that is gone.
  Scraped end(WallTime time);

 private:
  std::string series_;  // compressed
};

}  // namespace skerry::telemetry

// UsageHistory: what nodes and pods have used: the last hour as it was measured, the last day by ten minutes. Pure.
//
// A series takes 5 KB at most, and there are kMostSeries of them at most. Times are those of a monotonic clock.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::web {

using Consumer = std::pair<std::string, std::string>;  // namespace and name; a node has no namespace

struct Use {
  float cores = 0, bytes = 0;
};

class UsageHistory {
 public:
  static constexpr size_t kMostSeries = 500;
  static constexpr seconds kPeriod{30}, kCoarsePeriod{600}, kHour{3600}, kDay{86400};

  // Once in kPeriod. Where there is no room, those that are not measured any more go; then new ones are left out.
  void add(seconds now, const std::map<Consumer, Use>& measured);
  // As JSON: {"period": seconds, "points": [[age in seconds, microcores, KiB], ...]}, oldest first. Beyond an hour a
  // point has the mean of the processor time and the peak of the memory.
  std::string text(const Consumer& who, seconds now, seconds span) const;

 private:
  struct Point {
    int32_t time_s;
    Use use;
  };
  struct Series {
    void add(Point point);
    std::vector<Point> fine, coarse;
    int in_last_coarse = 0;
  };
  std::map<Consumer, Series> series_;
};

}  // namespace skerry::web

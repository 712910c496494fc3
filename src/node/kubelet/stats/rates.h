// Rates: how fast counters grow, from the values that somebody happened to read. Pure; not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::agent {

struct Rate {
  double per_second = 0;
  milliseconds window{0};
};

class Rates {
 public:
  // The shortest is three of the periods in which the kernel hands out limited processor time.
  static constexpr milliseconds kShortest{300}, kUsual{10'000}, kLongest{90'000};
  static constexpr size_t kMostCounters = 10'000;

  // Notes a value. The rate is since the last one that is kUsual old, or else the oldest. None without an earlier value
  // between kShortest and kLongest ago; a counter that fell has begun anew.
  std::optional<Rate> note(const std::string& counter, double value, MonoTime now);

 private:
  struct Point {
    MonoTime at;
    double value;
  };
  std::map<std::string, std::vector<Point>> points_;  // the oldest first; never empty
  MonoTime swept_{};
};

}  // namespace skerry::agent

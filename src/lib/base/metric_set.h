// MetricSet: counters and histograms that are updated as things happen and written when somebody scrapes them.
//
// It has no timer and no thread, and a series takes memory only from its first event on. Thread-safe.
#pragma once

#include <chrono>
#include <initializer_list>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/exposition.h"

namespace skerry {

// The description of a counter or a histogram. It is a constant, and its address identifies it.
struct MetricSpec {
  std::string_view name, help;
  std::string_view labels{};          // Their names, separated by commas.
  std::span<const double> buckets{};  // Upper bounds in ascending order. A counter has none.
  // Events with further combinations of label values go to one series, whose labels all have the value "other".
  size_t max_series = 1000;
};

// The default buckets of Prometheus' client libraries, in seconds.
inline constexpr double kDefaultBuckets[] = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

class MetricSet {
 public:
  using Values = std::initializer_list<std::string_view>;  // One for each label, in the same order.

  void count(const MetricSpec& counter, Values values = {});
  void observe(const MetricSpec& histogram, Values values, double value);
  // Creates a series without an event. Prometheus sees no increase in a series that first appears with the value 1.
  void initialize(const MetricSpec& metric, Values values = {});

  // Removes the series that have had no event since the last call.
  void remove_idle_series();

  void write(Exposition& out) const;

 private:
  struct Entry : Histogram {
    bool is_idle = false;
  };
  using Series = std::map<std::string, Entry>;  // By the label values, each followed by a NUL.
  Histogram& find(const MetricSpec& metric, Values values);

  // Nothing blocks while it is held, so the simulator need not know of it.
  mutable std::mutex mutex_;  // Guards all below.
  std::map<const MetricSpec*, Series> metrics_;
  std::string key_;  // Kept so that an event allocates nothing.
};

// Measures real time for a histogram, from its construction on.
class Stopwatch {
 public:
  double elapsed_s() const { return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count(); }

 private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

// Observes its own lifetime in a histogram with one label. All arguments outlive it; `set` may be null.
class ScopedTimer {
 public:
  ScopedTimer(MetricSet* set, const MetricSpec& histogram, std::string_view value)
      : set_(set), histogram_(histogram), value_(value) {}
  ~ScopedTimer() {
    if (set_ != nullptr) set_->observe(histogram_, {value_}, stopwatch_.elapsed_s());
  }
  ScopedTimer(const ScopedTimer&) = delete;
  ScopedTimer& operator=(const ScopedTimer&) = delete;

 private:
  MetricSet* const set_;
  const MetricSpec& histogram_;
  const std::string_view value_;
  const Stopwatch stopwatch_;
};

}  // namespace skerry

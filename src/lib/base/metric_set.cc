#include "lib/base/metric_set.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry {

Histogram& MetricSet::find(const MetricSpec& metric, Values values) {
  Series& series = metrics_[&metric];
  key_.clear();
  for (std::string_view value : values) key_.append(value.substr(0, value.find('\0'))).push_back('\0');
  const auto known = series.find(key_);
  if (known == series.end() && series.size() >= metric.max_series) {
    key_.clear();
    for (size_t i = 0; i < values.size(); ++i) key_.append("other").push_back('\0');
  }
  Entry& entry = known != series.end() ? known->second : series[key_];
  entry.is_idle = false;
  return entry;
}

void MetricSet::count(const MetricSpec& counter, Values values) {
  const std::lock_guard lock(mutex_);
  ++find(counter, values).count;
}

void MetricSet::observe(const MetricSpec& histogram, Values values, double value) {
  const std::lock_guard lock(mutex_);
  find(histogram, values).observe(histogram.buckets, value);
}

void MetricSet::initialize(const MetricSpec& metric, Values values) {
  const std::lock_guard lock(mutex_);
  find(metric, values);
}

void MetricSet::remove_idle_series() {
  const std::lock_guard lock(mutex_);
  for (auto& [metric, series] : metrics_) {
    std::erase_if(series, [](const auto& one) { return one.second.is_idle; });
    for (auto& [key, entry] : series) entry.is_idle = true;
  }
}

void MetricSet::write(Exposition& out) const {
  // Formatting takes much longer than copying, and requests wait for the lock.
  std::unique_lock lock(mutex_);
  const auto metrics = metrics_;
  lock.unlock();
  for (const auto& [metric, series] : metrics) {
    const std::string name(metric->name);
    out.declare(name, metric->buckets.empty() ? "counter" : "histogram", metric->help);
    const auto names = split(metric->labels, ',');
    for (const auto& [key, histogram] : series) {
      const auto values = split(key, '\0');
      Exposition::Labels labels;
      for (size_t i = 0; i < std::min(names.size(), values.size() - 1); ++i) labels.emplace_back(names[i], values[i]);
      if (metric->buckets.empty()) out.add(name, labels, histogram.count);
      else out.add_histogram(name, labels, metric->buckets, histogram);
    }
  }
}

}  // namespace skerry

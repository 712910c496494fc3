// Metrics: counts and durations of the requests that arrive over HTTPS. docs/reference/operations.md lists the series.
#pragma once

#include <atomic>
#include <optional>
#include <string_view>

#include "control/registry/registry.h"
#include "lib/base/metric_set.h"

namespace skerry::apiserver {

// All are empty for a request that is not for a resource of the catalog.
struct RequestLabels {
  std::string_view verb{}, group{}, version{}, resource{}, subresource{}, scope{};
};

struct RequestTime {
  double total_s = 0, webhooks_s = 0;
};

// Counts up while it lives.
class Counted {
 public:
  explicit Counted(std::atomic<int>& counter) : counter_(counter) { ++counter_; }
  ~Counted() { --counter_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  std::atomic<int>& counter_;
};

class Metrics {
 public:
  explicit Metrics(const Clock& clock) : clock_(clock) {}

  // A request that was refused before its handler ran has no time.
  void count(const RequestLabels& labels, int code, std::optional<RequestTime> time);
  void record_client_certificate(double remaining_s);
  void write(Exposition& out);

  std::atomic<int> reading{0}, writing{0}, watching{0}, streaming{0};

 private:
  void expire_series();

  const Clock& clock_;
  std::atomic<MonoTime> next_expiry_{MonoTime::min()};
  MetricSet series_;
  std::atomic<uint64_t> rejected_{0};
};

// The number of objects of each resource, and the availability of each APIService.
void write_storage_metrics(Exposition& out, const registry::Registry& registry, const api::Catalog& catalog);

}  // namespace skerry::apiserver

// Proposal: how many replicas one metric of a HorizontalPodAutoscaler asks for. Pure.
//
// Amounts are thousandths of their unit, as doubles: no sum of what pods or nodes say overflows.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// One of spec.metrics.
struct ScalingMetric {
  explicit ScalingMetric(const Json& metric);
  bool is_resource() const { return type.ends_with("Resource"); }
  bool is_of_each_pod() const { return is_resource() || type == "Pods"; }
  bool is_utilization() const;
  std::string description() const;                    // "pods metric jobs"
  std::string failure(const std::string& why) const;  // with what Kubernetes puts before it
  Json status(Json current) const;                    // one of status.currentMetrics

  std::string type, member;  // "ContainerResource", "containerResource"
  Json source;               // that member
  std::string name, container;
  std::string selector;  // of series
};

struct PodSample {
  double amount = 0;
  int64_t since_s = 0;  // when the window of a rate began
};
using PodSamples = std::map<std::string, PodSample>;  // by pod

struct ScaledWorkload {
  int64_t replicas = 0, existing = 0;  // the scale's spec and status
  std::vector<Json> pods{};
  double tolerance_down = 0.1, tolerance_up = 0.1;
  int64_t now_s = 0;
};

struct Proposal {
  int64_t replicas = 0;
  Json current;  // MetricValueStatus
};

// Pods that start, or have no sample, count so that they damp the change; they never turn it round.
Result<Proposal> propose_by_pods(const ScalingMetric& metric, const PodSamples& samples,
                                 const ScaledWorkload& workload);
// For Object and External metrics.
Result<Proposal> propose_by_total(const ScalingMetric& metric, double total, const ScaledWorkload& workload);

// Of a quantity; not below 0.
double thousandths(const Json& quantity);

}  // namespace skerry::controllers

// The metrics of an AnalysisRun: when each is measured, and what its measurements come to. Pure.
#pragma once

#include <vector>

#include "delivery/rollouts/templates.h"

namespace skerry::rollouts {

// The key of Metric::window_s in the metadata of a metric's result.
inline constexpr const char* kWindowSeconds = "windowSeconds";

struct Metric {
  std::string name;
  std::string provider;          // "prometheus", "web", "job", "skerry"
  Json settings;                 // of that provider
  std::string success, failure;  // conditions; may be empty
  int64_t delay_s = 0, interval_s = 0, window_s = 0;
  int64_t count = 1;  // 0: without end
  int64_t failure_limit = 0, inconclusive_limit = 0, error_limit = 4;
  int64_t successes_in_a_row = 0;  // 0: not asked for
  int64_t kept = 10;               // measurements
  bool dry_run = false;
};
// Those of a run's spec. Invalid for what is wrong or not supported.
Result<std::vector<Metric>> metrics_of(const Json& spec, const Arguments& arguments);

struct Measurement {
  std::string phase{}, value{}, message{};
};
// By the metric's conditions.
Measurement judge(const Metric& metric, const Json& result);

// `result`: the metric's entry in status.metricResults.
int64_t seconds_to_next(const Metric& metric, const Json& result, const std::string& run_began, const Age& age);
void add_measurement(const Metric& metric, Json& result, const Measurement& measurement, const std::string& began,
                     const std::string& now);

// Sets phase and message of a run's status by its metricResults. One that does not pass ends the others.
void assess_run(Json& status, bool terminate);

}  // namespace skerry::rollouts

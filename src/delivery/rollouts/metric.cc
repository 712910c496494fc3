#include "delivery/rollouts/metric.h"

#include <algorithm>
#include <cmath>

#include "delivery/rollouts/condition.h"
#include "kube/api/traffic.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kMostMetrics = 20, kLongestValue = 500;
constexpr int64_t kAfterError = 10;  // seconds

Status read_provider(const Json& provider, Metric& metric) {
  TRY(only_fields(provider, "provider", "prometheus web job skerry"));
  if (!provider.is_object() || provider.size() != 1) return invalid("it needs exactly one provider");
  metric.provider = provider.begin().key();
  metric.settings = provider.front();
  static constexpr struct {
    const char *name, *required, *known;
  } kProviders[] = {{"prometheus", "address query", "address query timeout insecure headers"},
                    {"web", "url", "url method headers body jsonBody jsonPath timeoutSeconds insecure"},
                    {"job", "spec", "metadata spec"},
                    {"skerry", "service", "service window minRequests"}};
  for (const auto& row : kProviders) {
    if (metric.provider != row.name) continue;
    TRY(only_fields(metric.settings, "provider." + metric.provider, row.known));
    for (const std::string_view field : split(row.required, ' '))
      if (json::find(metric.settings, field).is_null())
        return invalid("provider." + metric.provider + " needs " + std::string(field));
  }
  return {};
}

Status read_metric(const Json& spec, Metric& metric) {
  TRY(only_fields(spec, "metric",
                  "name provider interval initialDelay count successCondition failureCondition failureLimit "
                  "inconclusiveLimit consecutiveErrorLimit consecutiveSuccessLimit"));
  TRY(read_provider(json::find(spec, "provider"), metric));
  if (spec.contains("interval")) {
    metric.interval_s = std::max<int64_t>(1, TRY(seconds_of(spec["interval"])));
    metric.count = 0;
  }
  if (spec.contains("initialDelay")) metric.delay_s = TRY(seconds_of(spec["initialDelay"]));
  const std::pair<const char*, int64_t*> numbers[] = {{"count", &metric.count},
                                                      {"failureLimit", &metric.failure_limit},
                                                      {"inconclusiveLimit", &metric.inconclusive_limit},
                                                      {"consecutiveErrorLimit", &metric.error_limit},
                                                      {"consecutiveSuccessLimit", &metric.successes_in_a_row}};
  for (const auto& [field, number] : numbers) {
    if (!spec.contains(field)) continue;
    *number = json::integer(spec, field, parse_int(json::str(spec, field)).value_or(-2));
    if (*number < (number == &metric.failure_limit ? -1 : 0))
      return invalid(std::string(field) + " must be a number >= 0");
  }
  if (metric.failure_limit < 0 && metric.successes_in_a_row == 0)
    return invalid("failureLimit and consecutiveSuccessLimit cannot both be disabled");
  if (metric.interval_s == 0 && metric.count > 1) return invalid("interval must be specified when count > 1");
  if (metric.interval_s == 0) metric.count = 1;
  if (metric.provider == "skerry") {
    const int64_t longest = api::kLongestRequestWindow.count();
    metric.window_s = metric.interval_s > 0 ? std::min(metric.interval_s, longest) : 60;
    if (metric.settings.contains("window")) metric.window_s = TRY(seconds_of(metric.settings["window"]));
    if (metric.window_s < 1 || metric.window_s > longest) return invalid("the window must be between 1s and 10m");
    // What was before the run began was another version's. The run's age is known to a second.
    metric.delay_s = std::max(metric.delay_s, metric.window_s + 1);
  }
  metric.success = json::str(spec, "successCondition");
  metric.failure = json::str(spec, "failureCondition");
  for (const std::string* condition : {&metric.success, &metric.failure})
    if (!condition->empty()) TRY(check_condition(*condition));
  return {};
}

// The entry of dryRun or measurementRetention that is for this metric.
const Json* entry_for(const Json& entries, const std::string& name) {
  for (const Json& entry : entries) {
    const auto pattern = Regex::compile("^(?:" + json::str(entry, "metricName") + ")$");
    if (json::str(entry, "metricName") == name || (pattern && pattern->search(name))) return &entry;
  }
  return nullptr;
}

// JSON has no words for some of Prometheus' numbers.
std::string shown(const Json& value) {
  if (value.is_array()) {
    std::vector<std::string> each;
    for (const Json& item : value) each.push_back(shown(item));
    return "[" + join(each, ",") + "]";
  }
  const double number = value.is_number_float() ? value.get<double>() : 0;
  return std::isfinite(number) ? json::dump(value) : std::isnan(number) ? "NaN" : number > 0 ? "+Inf" : "-Inf";
}

// Phase and reason.
std::pair<const char*, std::string> verdict_on(const Metric& metric, const Json& result) {
  const struct {
    const char *phase, *counter, *counted, *limit_name;
    int64_t limit;
  } limits[] = {{"Failed", "failed", "failed", "failureLimit", metric.failure_limit},
                {"Inconclusive", "inconclusive", "inconclusive", "inconclusiveLimit", metric.inconclusive_limit},
                {"Error", "consecutiveError", "consecutiveErrors", "consecutiveErrorLimit", metric.error_limit}};
  for (const auto& row : limits)
    if (const int64_t n = json::integer(result, row.counter); row.limit >= 0 && n > row.limit)
      return {row.phase, row.counted + (" (" + std::to_string(n) + ") > ") + row.limit_name + " (" +
                             std::to_string(row.limit) + ")"};
  const int64_t needed = metric.successes_in_a_row;
  if (needed > 0 && json::integer(result, "consecutiveSuccess") >= needed) return {"Successful", ""};
  if (metric.count == 0 || json::integer(result, "count") < metric.count) return {"Running", ""};
  if (needed == 0) return {"Successful", ""};
  return {metric.failure_limit < 0 ? "Failed" : "Inconclusive",
          "consecutiveSuccessLimit (" + std::to_string(needed) + ") not reached"};
}

}  // namespace

Result<std::vector<Metric>> metrics_of(const Json& spec, const Arguments& arguments) {
  for (const char* list : {"metrics", "dryRun", "measurementRetention"})
    if (json::list_of(spec, list).size() > kMostMetrics)
      return invalid(std::string(list) + " has more than 20 entries");
  std::vector<Metric> metrics;
  for (const Json& one : TRY(with_arguments(json::list_of(spec, "metrics"), arguments))) {
    Metric metric;
    metric.name = json::str(one, "name");
    if (metric.name.empty() || metric.name.size() > 253 || std::ranges::count(metrics, metric.name, &Metric::name) > 0)
      return invalid("each metric needs a name of its own, of up to 253 characters");
    if (Status read = read_metric(one, metric); !read)
      return invalid("metric " + in_quotes(metric.name) + ": " + read.error().message);
    metric.dry_run = entry_for(json::list_of(spec, "dryRun"), metric.name) != nullptr;
    if (const Json* retention = entry_for(json::list_of(spec, "measurementRetention"), metric.name))
      metric.kept = std::clamp<int64_t>(json::integer(*retention, "limit"), 1, 50);
    metrics.push_back(std::move(metric));
  }
  if (metrics.empty()) return invalid("an analysis has no metrics");
  return metrics;
}

Measurement judge(const Metric& metric, const Json& result) {
  const Result<bool> good = metric.success.empty() ? true : holds(metric.success, result);
  const Result<bool> bad = metric.failure.empty() ? !good.value_or(false) : holds(metric.failure, result);
  if (!good || !bad) return {"Error", shown(result), (good ? bad : good).error().message};
  return {*bad ? "Failed" : *good ? "Successful" : "Inconclusive", shown(result)};
}

int64_t seconds_to_next(const Metric& metric, const Json& result, const std::string& run_began, const Age& age) {
  const Json& measurements = json::list_of(result, "measurements");
  if (measurements.empty()) return metric.delay_s - age("", run_began);
  const bool again = json::str(measurements.back(), "phase") == "Error";
  const int64_t wait =
      again && (metric.interval_s == 0 || metric.interval_s > kAfterError) ? kAfterError : metric.interval_s;
  return wait - age(metric.name, json::str(measurements.back(), "finishedAt"));
}

void add_measurement(const Metric& metric, Json& result, const Measurement& measurement, const std::string& began,
                     const std::string& now) {
  Json& all = result["measurements"];
  Json& added = all.emplace_back();
  const std::string message = measurement.message.substr(0, kLongestValue);
  added["phase"] = measurement.phase;
  added["startedAt"] = began;
  added["finishedAt"] = now;
  if (!measurement.value.empty()) added["value"] = measurement.value.substr(0, kLongestValue);
  if (!message.empty()) added["message"] = message;
  while (std::ssize(all) > metric.kept) all.erase(0);

  const auto count = [&](const std::string& counter) { result[counter] = json::integer(result, counter) + 1; };
  const bool error = measurement.phase == "Error";
  count(to_lower(measurement.phase));
  count(error ? "consecutiveError" : "count");
  if (!error) result.erase("consecutiveError");
  if (measurement.phase == "Successful") count("consecutiveSuccess");
  else result.erase("consecutiveSuccess");
  const auto [phase, why] = verdict_on(metric, result);
  result["phase"] = phase;
  if (!why.empty()) result["message"] = why + (message.empty() ? "" : ": " + message);
}

void assess_run(Json& status, bool terminate) {
  Json& results = status["metricResults"];
  std::string phase = "Successful", message = terminate ? "Run Terminated" : "";
  for (const char* bad : {"Inconclusive", "Error", "Failed"})  // the worst last
    for (const Json& result : results) {
      if (json::str(result, "phase") != bad || json::boolean(result, "dryRun")) continue;
      phase = bad;
      message = "Metric " + in_quotes(json::str(result, "name")) + " assessed " + phase + " due to " +
                json::str(result, "message");
    }
  for (Json& result : results) {
    if (is_finished(json::str(result, "phase"))) continue;
    if (message.empty()) {
      phase = "Running";
    } else {
      result["phase"] = "Successful";
      result["message"] = "Metric Terminated";
    }
  }
  status["phase"] = phase;
  if (!message.empty()) status["message"] = message;
}

}  // namespace skerry::rollouts

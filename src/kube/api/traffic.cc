#include "kube/api/traffic.h"

#include <algorithm>
#include <numeric>
#include <span>

#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Whatever a node says, sums do not overflow.
void read_request_counts(const Json& list, std::span<int64_t> counts) {
  if (!list.is_array() || list.size() != counts.size()) return;
  for (size_t i = 0; i < counts.size(); i++)
    if (list[i].is_number_integer()) counts[i] = std::clamp<int64_t>(list[i].get<int64_t>(), 0, INT32_MAX);
}

}  // namespace

void RequestCounts::add(int status, std::chrono::nanoseconds took) {
  by_class[static_cast<size_t>(std::clamp(status / 100, 1, 5) - 1)]++;
  size_t i = 0;
  while (i + 1 < kWithinMs.size() && took > std::chrono::milliseconds(kWithinMs[i])) i++;
  by_time[i]++;
}

void RequestCounts::add(const RequestCounts& more) {
  for (size_t i = 0; i < by_class.size(); i++) by_class[i] += more.by_class[i];
  for (size_t i = 0; i < by_time.size(); i++) by_time[i] += more.by_time[i];
  open += more.open;
  was_used |= more.was_used;
}

int64_t RequestCounts::total() const { return std::accumulate(by_class.begin(), by_class.end(), int64_t{0}); }

std::optional<double> RequestCounts::success_rate() const {
  if (total() == 0) return std::nullopt;
  return static_cast<double>(total() - by_class.back()) / static_cast<double>(total());
}

std::optional<double> RequestCounts::latency_ms(double share) const {
  double rank = std::clamp(share, 0.0, 1.0) * std::accumulate(by_time.begin(), by_time.end(), 0.0);
  for (size_t i = 0; i < by_time.size(); i++) {
    const double here = static_cast<double>(by_time[i]), from = i == 0 ? 0 : kWithinMs[i - 1];
    if (here > 0 && rank <= here) return from + (kWithinMs[i] - from) * rank / here;
    rank -= here;
  }
  return std::nullopt;
}

Json RequestCounts::json() const {
  Json counts;
  for (int64_t n : by_class) counts["byClass"].push_back(n);
  for (int64_t n : by_time) counts["byTime"].push_back(n);
  if (open > 0) counts["open"] = open;
  if (was_used) counts["wasUsed"] = true;
  return counts;
}

RequestCounts RequestCounts::from_json(const Json& counts) {
  RequestCounts read;
  read_request_counts(json::find(counts, "byClass"), read.by_class);
  read_request_counts(json::find(counts, "byTime"), read.by_time);
  read.open = std::clamp<int64_t>(json::integer(counts, "open"), 0, 100'000);
  read.was_used = json::boolean(counts, "wasUsed");
  return read;
}

Result<RequestCounts> gather_requests(const MetricSources& sources, const std::vector<std::string>& nodes,
                                      const std::string& ns, const std::string& service, std::chrono::seconds window,
                                      bool needs_all) {
  const std::string path = std::string(kRequestsPath) + "?service=" + url_encode(ns + "/" + service) +
                           "&seconds=" + std::to_string(window.count());
  std::vector<NodeQuestion> questions;
  for (const std::string& node : nodes) questions.push_back({node, path});
  RequestCounts sum;
  bool answered = false;
  Error why(Reason::kServiceUnavailable, "there is no node that counts requests");
  for (const NodeAnswer& answer : sources.ask_nodes(questions)) {
    if (!answer && needs_all) return answer.error();
    if (answer) sum.add(RequestCounts::from_json(*answer));
    else why = answer.error();
    answered = answered || answer;
  }
  if (!answered) return why;
  return sum;
}

}  // namespace skerry::api

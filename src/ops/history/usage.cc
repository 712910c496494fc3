#include "ops/history/usage.h"

#include <algorithm>
#include <map>

#include "kube/api/metrics.h"
#include "lib/json/quantity.h"

namespace skerry::history {
namespace {

constexpr size_t kMostSampledPods = 100;
constexpr Stamp kMostPoints = 1000;

struct PodUsage {
  double millicores = 0, kibibytes = 0;

  void add(const PodUsage& other) {
    millicores += other.millicores;
    kibibytes += other.kibibytes;
  }
};

int64_t whole_amount(double value) { return static_cast<int64_t>(std::clamp(value + 0.5, 0.0, 1e15)); }

std::vector<api::ObjectPtr> pod_metrics(client::Client& client, const std::string& node) {
  const api::Gvr metrics{api::kMetricsGroup, api::kMetricsVersion, "pods"};
  if (node.empty()) return client.list(metrics).value_or(api::List()).items;
  api::Options running;
  running.field_selector = "status.phase=Running,spec.nodeName=" + node;
  const api::List pods = client.list(api::kPods, "", running).value_or(api::List());
  std::vector<api::ObjectPtr> found;
  for (const api::ObjectPtr& pod : pods.items) {
    const auto measured = client.get(metrics, pod->meta().ns, pod->meta().name);
    if (measured) found.push_back(*measured);
    else if (!measured.error().is(Reason::kNotFound)) break;
  }
  return found;
}

}  // namespace

Json measure_usage(client::Client& client, const std::string& node) {
  std::vector<std::pair<std::string, PodUsage>> pods;
  for (const api::ObjectPtr& item : pod_metrics(client, node)) {
    const Json metrics = item->json();
    PodUsage& usage = pods.emplace_back(item->key(), PodUsage()).second;
    for (const Json& container : json::list_of(metrics, "containers"))
      usage.add({json::Quantity::from_json(json::find(container, {"usage", "cpu"})).as_double() * 1000,
                 json::Quantity::from_json(json::find(container, {"usage", "memory"})).as_double() / 1024});
  }
  std::ranges::sort(pods, std::greater(), [](const auto& pod) { return pod.second.kibibytes; });
  std::map<std::string, PodUsage> sums;
  for (size_t i = 0; i < pods.size(); ++i)
    sums[i < kMostSampledPods ? pods[i].first : api::split_key(pods[i].first).first + "/"].add(pods[i].second);
  Json sample = Json::object();
  for (const auto& [key, usage] : sums) sample[key] = {whole_amount(usage.millicores), whole_amount(usage.kibibytes)};
  return sample;
}

Result<Json> usage_series(Store& store, const UsageQuery& query) {
  const std::vector<Stamp> stamps = TRY(store.samples(query.since, query.until));
  const Stamp step = stamps.empty() ? 0 : (stamps.back() - stamps.front()) / kMostPoints;
  std::map<std::pair<std::string, std::string>, Json> points;
  Stamp previous = 0;
  for (const Stamp stamp : stamps) {
    if (stamp - previous < step && stamp != stamps.back()) continue;
    previous = stamp;
    const Json sample = TRY(store.body(stamp));
    std::map<std::pair<std::string, std::string>, PodUsage> sums;
    for (const auto& [key, pair] : json::object_or_empty(sample).items()) {
      const auto [ns, name] = api::split_key(key);
      if (!pair.is_array() || pair.size() != 2 || !pair[0].is_number() || !pair[1].is_number()) continue;
      if (query.ns.empty() || ns == query.ns)
        sums[{ns, query.by_pod ? name : ""}].add({pair[0].get<double>(), pair[1].get<double>()});
    }
    for (const auto& [key, usage] : sums)
      points[key].push_back({stamp / kSecond, whole_amount(usage.millicores), whole_amount(usage.kibibytes) * 1024});
  }
  Json series = Json::array();
  for (auto& [key, list] : points)
    series.push_back({{"namespace", key.first}, {"name", key.second}, {"points", std::move(list)}});
  return series;
}

}  // namespace skerry::history

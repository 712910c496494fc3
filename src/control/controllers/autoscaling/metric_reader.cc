#include "control/controllers/autoscaling/metric_reader.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/traffic.h"
#include "kube/api/view.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

Error no_metric(std::string why) { return Error(Reason::kServiceUnavailable, std::move(why)); }

bool adapter_knows(const Result<PodSamples>& answer) { return answer || !answer.error().is(Reason::kNotFound); }

bool publishes_metrics(const api::Object& object) {
  if (object.meta().deleting || api::phase_of_pod(object) != "Running") return false;
  const auto annotations = api::annotations_in(object);
  return annotations.contains("prometheus.io/port") && annotations["prometheus.io/scrape"] != "false";
}

}  // namespace

Result<api::List> list_pod_metrics(client::Client& client, const std::string& ns, const api::LabelSelector& pods) {
  api::Options options;
  options.label_selector = pods.to_string();
  return client.list({api::kMetricsGroup, api::kMetricsVersion, "pods"}, ns, std::move(options));
}

std::vector<api::ObjectPtr> MetricReader::pods(const std::string& ns, const api::LabelSelector& selector) const {
  auto all = pods_.in_namespace(ns);
  std::erase_if(all, [&](auto& pod) { return !selector.matches(pod->meta().labels); });
  return all;
}

Result<api::ResourcePtr> row_of_reference(const api::Catalog& catalog, const Json& reference) {
  const std::string api_version = json::str(reference, "apiVersion"), kind = json::str(reference, "kind");
  const std::string_view group = api::split_api_version(api_version).first;
  if (auto row = catalog.find_kind(api_version, kind)) return row;
  for (const auto& version : catalog.versions(group))
    if (auto row = catalog.find_kind(group, version, kind)) return row;
  return no_metric("no matches for kind " + in_quotes(kind) + " in group " + in_quotes(group));
}

Result<Json> read_scale(client::Client& client, const api::Gvr& gvr, const std::string& ns, const std::string& name) {
  api::Request request;
  request.gvr = gvr;
  request.ns = ns;
  request.name = name;
  request.subresource = "scale";
  return TRY(client.send(std::move(request))).object->json();
}

Result<PodSamples> MetricReader::of_each_pod(const ScalingMetric& metric, const std::string& ns,
                                             const api::LabelSelector& pods) const {
  auto samples = metric.is_resource() ? resource(metric, ns, pods) : custom(metric, ns, pods);
  if (samples) return samples;
  return no_metric((metric.is_resource() ? "unable to get metrics for resource " : "unable to get metric ") +
                   metric.name + ": " + samples.error().message);
}

Result<double> MetricReader::total(const ScalingMetric& metric, const std::string& ns) const {
  const bool object = metric.type == "Object";
  const auto samples = object ? of_object(metric, ns) : external(metric, ns);
  if (!samples)
    return no_metric((object ? "unable to get metric " : "unable to get external metric " + ns + "/") + metric.name +
                     ": " + samples.error().message);
  double sum = 0;
  for (const auto& [name, sample] : *samples) sum += sample.amount;
  return sum;
}

Result<PodSamples> MetricReader::resource(const ScalingMetric& metric, const std::string& ns,
                                          const api::LabelSelector& pods) const {
  const auto list = list_pod_metrics(context_.client, ns, pods);
  if (!list) return no_metric("unable to fetch metrics from resource metrics API: " + list.error().message);
  if (list->items.empty()) return no_metric("no metrics returned from resource metrics API");
  PodSamples samples;
  for (const auto& item : list->items) {
    const Json pod = item->json();
    const auto window = parse_duration(json::str(pod, "window")).value_or(seconds(0));
    for (const Json& container : json::list_of(pod, "containers")) {
      const Json& used = json::find(container, {"usage", metric.name});
      if (used.is_null() || (!metric.container.empty() && json::str(container, "name") != metric.container)) continue;
      PodSample& sample = samples[item->meta().name];
      sample.amount += thousandths(used);
      sample.since_s = time_s(pod, {"timestamp"}).value_or(0) - std::chrono::floor<seconds>(window).count();
    }
  }
  if (samples.empty() && !metric.container.empty())
    return no_metric("failed to get container metrics: container " + metric.container +
                     " not present in metrics for pod " + list->items[0]->key());
  return samples;
}

Result<PodSamples> MetricReader::custom(const ScalingMetric& metric, const std::string& ns,
                                        const api::LabelSelector& selector) const {
  auto answer =
      from_adapter("custom", ns,
                   "pods/*/" + url_encode(metric.name) + "?labelSelector=" + url_encode(selector.to_string()) +
                       "&metricLabelSelector=" + url_encode(metric.selector));
  if (adapter_knows(answer)) return answer;
  return TRY(published(metric, pods(ns, selector))).samples;
}

Result<PodSamples> MetricReader::of_object(const ScalingMetric& metric, const std::string& ns) const {
  const Json& described = json::find(metric.source, "describedObject");
  const api::ResourcePtr row = TRY(row_of_reference(context_.catalog, described));
  const std::string name = json::str(described, "name");
  // Of namespaces only its own, whatever the name.
  const std::string place = row->is("", "Namespace") ? "metrics" : row->group_resource() + "/" + url_encode(name);
  auto answer = from_adapter(
      "custom", ns, place + "/" + url_encode(metric.name) + "?metricLabelSelector=" + url_encode(metric.selector));
  if (adapter_knows(answer)) return answer;
  if (!row->is("", "Pod") && !row->is("", "Service") && row->group != "apps") return answer;

  const api::ObjectPtr object = TRY(context_.client.get(row->gvr(), ns, name));
  std::vector behind{object};
  if (row->is("", "Service"))
    behind = pods(ns, api::LabelSelector::from_map(json::find(object->json(), {"spec", "selector"})));
  if (row->group == "apps") behind = pods(ns, selector_of(object->json()));
  Published found = TRY(published(metric, std::move(behind)));
  if (!found.complete) return found.complete.error();  // a part of the sum would be a reason to scale down
  return std::move(found.samples);
}

Result<PodSamples> MetricReader::external(const ScalingMetric& metric, const std::string& ns) const {
  const std::string owner = json::str(metric.source, {"metric", "selector", "matchLabels", kScaledObjectLabel});
  if (triggers_ && !owner.empty()) {
    const Result<double> value = triggers_(ns, owner, metric.name);
    if (value) return PodSamples{{owner, {.amount = std::clamp(*value, 0.0, 1e15) * 1000}}};
    if (!value.error().is(Reason::kNotFound)) return value.error();
  }
  auto answer = from_adapter("external", ns, url_encode(metric.name) + "?labelSelector=" + url_encode(metric.selector));
  if (adapter_knows(answer)) return answer;
  return TRY(published(metric, pods_.in_namespace(ns))).samples;
}

Result<PodSamples> MetricReader::from_adapter(const std::string& api, const std::string& ns,
                                              const std::string& path) const {
  const auto list = sources_.ask_adapter(api + ".metrics.k8s.io", "/namespaces/" + ns + "/" + path);
  if (!list)
    return Error(list.error().reason, "unable to fetch metrics from " + api + " metrics API: " + list.error().message);
  PodSamples samples;
  for (const Json& item : json::list_of(*list, "items"))
    samples[json::str(item, {"describedObject", "name"})].amount += thousandths(json::find(item, "value"));
  if (samples.empty()) return no_metric("no metrics returned from " + api + " metrics API");
  return samples;
}

Result<MetricReader::Published> MetricReader::published(const ScalingMetric& metric,
                                                        std::vector<api::ObjectPtr> pods) const {
  std::erase_if(pods, [](auto& pod) { return !publishes_metrics(*pod); });
  std::vector<api::NodeQuestion> questions;
  for (const auto& pod : pods)
    questions.push_back({api::node_of_pod(*pod), "/stats/published?namespace=" + pod->meta().ns +
                                                     "&pod=" + pod->meta().name + "&metric=" + url_encode(metric.name) +
                                                     "&selector=" + url_encode(metric.selector)});
  const auto answers = sources_.ask_nodes(questions);
  Published found;
  Error why = no_metric("no adapter knows it, and no running pod has the annotation prometheus.io/port");
  for (size_t i = 0; i < pods.size(); ++i) {
    const std::string& name = pods[i]->meta().name;
    if (!answers[i]) {
      why = no_metric("pod " + name + ": " + answers[i].error().message);
      if (!answers[i].error().is(Reason::kNotFound)) found.complete = why;
    } else if (const Json& value = json::find(*answers[i], "value"); value.is_number()) {
      found.samples[name].amount = std::clamp(value.get<double>(), 0.0, 1e15) * 1000;
    }
  }
  if (found.samples.empty()) return why;
  return found;
}

Result<double> MetricReader::connections(const Key& service, milliseconds within) const {
  std::vector<api::NodeQuestion> questions;
  for (const auto& node : nodes_.all()) questions.push_back({node->meta().name, "/stats/connections"});
  std::vector<std::string> nodes;  // that have answered
  int64_t open = 0;
  bool known = false, used = false;
  size_t asked = 0;
  for (const auto& answer : sources_.ask_nodes(questions)) {
    if (answer) nodes.push_back(questions[asked].node);
    ++asked;
    if (!answer || !json::find(*answer, service).is_object()) continue;
    known = true;
    open += std::clamp<int64_t>(json::integer(*answer, {service, "open"}), 0, 100'000);
    used |= json::integer(*answer, {service, "idleMs"}, INT64_MAX) <= within.count();
  }
  if (!known)
    return no_metric("no node counts the connections of Service " + service +
                     ": it needs a cluster address, a TCP port, and the annotation " + api::kHoldConnections +
                     " with a duration such as 60s");
  // The ingress reaches ready pods directly, so it counts its own.
  const auto [ns, name] = api::split_key(service);
  const api::RequestCounts requests =
      TRY(api::gather_requests(sources_, nodes, ns, name, std::chrono::ceil<seconds>(within), /*needs_all=*/true));
  return 1000.0 * static_cast<double>(std::max<int64_t>(open + requests.open, used || requests.was_used));
}

}  // namespace skerry::controllers

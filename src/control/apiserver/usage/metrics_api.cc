#include "control/apiserver/usage/metrics_api.h"

#include <algorithm>

#include "control/apiserver/service_endpoints.h"
#include "control/registry/messages.h"
#include "kube/api/pod.h"
#include "kube/api/selector.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr seconds kUsageGoodFor{2};

const char* metrics_kind(std::string_view resource) { return resource == "pods" ? "PodMetrics" : "NodeMetrics"; }

int64_t reported_figure(const Json& use, const char* name, int64_t most) {
  return std::clamp<int64_t>(json::integer(use, name), 0, most);
}

Json reported_usage(const Json& use) {
  const int64_t nanocores = reported_figure(use, "nanocores", 1LL << 44);
  const int64_t bytes = reported_figure(use, "bytes", 1LL << 46);
  return {{"cpu", api::Quantity::from_json(std::to_string(nanocores) + "n").to_string()},
          {"memory", api::Quantity::units(bytes, api::Quantity::Format::kBinarySi).to_string()}};
}

std::string reported_window(const Json& use) {
  return format_duration(milliseconds(reported_figure(use, "windowMs", 600'000)));
}

// What the report of a node (node/kubelet/stats/reports.h) says of it, or of one of its pods. Null: nothing.
Json reported_of_node(const Json& report) {
  const Json& use = json::find(report, "node");
  return use.is_object() ? Json{{"usage", reported_usage(use)}, {"window", reported_window(use)}} : Json();
}

Json reported_of_pod(const Json& report, const std::string& uid) {
  Json metrics;
  for (const auto& [name, use] : json::object_or_empty(json::find(report, {"pods", uid})).items()) {
    if (!is_dns_label(name)) continue;
    metrics["containers"].push_back({{"name", name}, {"usage", reported_usage(use)}});
    metrics["window"] = reported_window(use);
  }
  return metrics;
}

// The times are this server's: a node's clock may be anywhere.
api::ObjectPtr metrics_object(Json metrics, const api::Gvr& gvr, const api::Meta& of, const std::string& now) {
  metrics["apiVersion"] = gvr.api_version();
  metrics["kind"] = metrics_kind(gvr.resource);
  metrics["timestamp"] = now;
  Json& meta = metrics["metadata"] = {{"name", of.name}, {"creationTimestamp", now}};
  if (!of.ns.empty()) meta["namespace"] = of.ns;
  for (const auto& [key, value] : of.labels) meta["labels"][key] = value;
  return api::Object::from_json(metrics);
}

}  // namespace

bool MetricsApi::serves(std::string_view group, std::string_view version) {
  return group == api::kMetricsGroup && version == api::kMetricsVersion;
}

api::RemotePart MetricsApi::discovery() {
  const auto resource = [](std::string_view name) {
    return Json{{"name", name},
                {"singularName", ""},
                {"namespaced", name == "pods"},
                {"kind", metrics_kind(name)},
                {"verbs", Json::array({"get", "list"})}};
  };
  static const api::RemoteApi api{
      .group = api::kMetricsGroup, .version = api::kMetricsVersion, .priority = {100, 100}, .available = true};
  static const Json resources = {{"kind", "APIResourceList"},
                                 {"apiVersion", "v1"},
                                 {"groupVersion", api.api_version()},
                                 {"resources", Json::array({resource("nodes"), resource("pods")})}};
  return {&api, &resources};
}

std::string MetricsApi::text(const api::Gvr& gvr, const api::Response& response) {
  if (response.object) return *response.object->bytes();
  std::string out = R"({"apiVersion":")" + gvr.api_version() + R"(","kind":")" + metrics_kind(gvr.resource) +
                    R"(List","metadata":{},"items":[)";
  for (const auto& item : response.list->items) out.append(out.back() == '[' ? "" : ",").append(*item->bytes());
  return out + "]}";
}

Result<std::vector<api::ObjectPtr>> MetricsApi::concerned(const api::Request& request, const api::Gvr& gvr) const {
  if (request.verb == api::Verb::kGet) {
    api::ObjectPtr object = registry_.find(gvr, request.ns, request.name);
    if (!object) return object_not_found(gvr.resource, request.name);
    return std::vector{std::move(object)};
  }
  if (request.verb != api::Verb::kList) return registry::wrong_method();
  const auto labels = TRY(api::LabelSelector::parse(request.options.label_selector));
  const auto fields = TRY(api::FieldSelector::parse(*api::Catalog().find(gvr), request.options.field_selector));
  auto all = registry_.objects(gvr, request.ns);
  std::erase_if(all, [&](auto& object) { return !labels.matches(object->meta().labels) || !fields.matches(*object); });
  return all;
}

Result<api::Response> MetricsApi::answer(const api::Request& request) {
  const bool pods = request.gvr.resource == "pods";
  if (!request.subresource.empty() || (!pods && (request.gvr.resource != "nodes" || !request.ns.empty())))
    return Error(Reason::kNotFound, "the server could not find the requested resource");
  auto objects = TRY(concerned(request, pods ? api::kPods : api::kNodes));
  if (pods) std::erase_if(objects, [](auto& pod) { return api::phase_of_pod(*pod) != "Running"; });

  const auto node_of = [&](const api::Object& object) { return pods ? api::node_of_pod(object) : object.meta().name; };
  std::vector<api::NodeQuestion> questions;
  std::map<std::string, size_t> places;  // of each node's question
  for (const auto& object : objects)
    if (const std::string node = node_of(*object); places.emplace(node, questions.size()).second)
      questions.push_back({node, "/stats/usage", kUsageGoodFor});
  const auto reports = nodes_.ask(questions);

  const std::string now = format_rfc3339(clock_.now());
  auto list = std::make_shared<api::List>();
  for (const auto& object : objects) {
    const api::NodeAnswer& report = reports[places[node_of(*object)]];
    if (!report) continue;
    Json metrics = pods ? reported_of_pod(*report, object->meta().uid) : reported_of_node(*report);
    if (!metrics.is_null()) list->items.push_back(metrics_object(std::move(metrics), request.gvr, object->meta(), now));
  }
  api::Response response;
  if (request.verb == api::Verb::kList) response.list = std::move(list);
  else if (!list->items.empty()) response.object = list->items[0];
  else
    return object_not_found(to_lower(metrics_kind(request.gvr.resource)) + "." + request.gvr.group,
                            api::make_key(request.ns, request.name));
  return response;
}

}  // namespace skerry::apiserver

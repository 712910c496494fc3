#include "ops/telemetry/monitor.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/duration.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"

namespace skerry::telemetry {
namespace {

constexpr char kMeta[] = "__meta_kubernetes_", kParameter[] = "__param_";
constexpr char kOwnTokenFile[] = "/var/run/secrets/kubernetes.io/serviceaccount/token";
constexpr size_t kMostEndpoints = 100;

Error invalid_field(const std::string& path, const std::string& why) { return {Reason::kInvalid, path + ": " + why}; }

Result<milliseconds> duration_in(const Json& spec, const std::string& path, const char* field, milliseconds fallback) {
  const std::string text = json::str(spec, field);
  if (text.empty()) return fallback;
  const auto days = text.ends_with('d') ? parse_int(text.substr(0, text.size() - 1)) : std::nullopt;
  const auto parsed = days && *days < 1000 ? std::chrono::nanoseconds(std::chrono::days(*days))
                                           : parse_duration(text).value_or(seconds(0));
  if (parsed < seconds(1)) return invalid_field(path + "." + field, "it must be a duration of at least 1s");
  return std::chrono::ceil<milliseconds>(parsed);
}

Result<MonitorEndpoint> parse_endpoint(const Json& spec, const std::string& path, milliseconds default_interval) {
  // Charts name Prometheus' own token also for targets that do not need it. One that does then reports 401.
  if (const std::string file = json::str(spec, "bearerTokenFile"); !file.empty() && file != kOwnTokenFile)
    return invalid_field(path + ".bearerTokenFile", "files are not supported; refer to a Secret instead");
  for (const char* field : {"oauth2", "proxyUrl"})
    if (const Json& value = json::find(spec, field); !value.empty() && value != "")
      return invalid_field(path + "." + field, "it is not supported");
  for (const char* field : {"caFile", "certFile", "keyFile"})
    if (!json::str(spec, {"tlsConfig", field}).empty())
      return invalid_field(path + ".tlsConfig." + field, "files are not supported; refer to a Secret instead");
  MonitorEndpoint endpoint{.spec = spec};
  endpoint.interval = TRY(duration_in(spec, path, "interval", default_interval));
  endpoint.timeout = std::min(endpoint.interval, TRY(duration_in(spec, path, "scrapeTimeout", seconds(10))));
  endpoint.target_rules = TRY(Relabeler::parse(json::find(spec, "relabelings"), path + ".relabelings"));
  endpoint.rules.metric_rules =
      TRY(Relabeler::parse(json::find(spec, "metricRelabelings"), path + ".metricRelabelings"));
  endpoint.rules.honors_labels = json::boolean(spec, "honorLabels");
  endpoint.rules.honors_timestamps = json::boolean(spec, "honorTimestamps", true);
  return endpoint;
}

std::string as_label_name(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return name;
}

void add_metadata(Labels& labels, const std::string& role, const Json& object) {
  const std::string prefix = kMeta + role + "_";
  labels[prefix + "name"] = json::str(object, {"metadata", "name"});
  for (const std::string kind : {"label", "annotation"})
    for (const auto& item : json::object_or_empty(json::find(object, {"metadata", kind + "s"})).items()) {
      labels[join({prefix + kind, as_label_name(item.key())}, "_")] =
          item.value().is_string() ? item.value().get<std::string>() : "";
      labels[join({prefix + kind, as_label_name(item.key())}, "present_")] = "true";
    }
}

void copy_labels(Labels& labels, const Json& names, const Json& object) {
  for (const std::string& name : json::strings(names))
    if (const std::string value = json::str(object, {"metadata", "labels", name}); !value.empty())
      labels[as_label_name(name)] = value;
}

struct Port {
  int64_t number = 0;
  std::string name{}, container{}, service_port{};
  bool is(const Json& name_or_number) const { return name_or_number == name || name_or_number == number; }
};

std::vector<Port> ports_of_pod(const Json& pod) {
  std::vector<Port> ports;
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list))
      for (const Json& port : json::list_of(container, "ports"))
        if (json::str(port, "protocol", "TCP") == "TCP")
          ports.push_back(
              {json::integer(port, "containerPort"), json::str(port, "name"), json::str(container, "name")});
  return ports;
}

// The pod's ports, of which those behind the Service have its name for them.
std::vector<Port> ports_behind(const Json& service, const Json& pod) {
  std::vector<Port> ports = ports_of_pod(pod);
  for (const Json& exposed : json::list_of(json::find(service, "spec"), "ports")) {
    const Json& target = json::find(exposed, exposed.contains("targetPort") ? "targetPort" : "port");
    const auto own = std::ranges::find_if(ports, [&](const Port& port) { return port.is(target); });
    if (json::str(exposed, "protocol", "TCP") != "TCP" || (own == ports.end() && !target.is_number())) continue;
    Port port = own == ports.end() ? Port{target.get<int64_t>()} : *own;
    if (own != ports.end() && own->service_port.empty()) ports.erase(own);
    port.service_port = json::str(exposed, "name");
    ports.push_back(std::move(port));
  }
  return ports;
}

// The field that chooses the port, or null for all of them.
const Json& wanted_port(const Json& endpoint) {
  return json::find(endpoint, !json::str(endpoint, "port").empty() ? "port"
                              : endpoint.contains("portNumber")    ? "portNumber"
                                                                   : "targetPort");
}

Labels labels_of_port(Labels labels, const Port& port, const Json& endpoint, const std::string& ip) {
  const std::string meta = kMeta;
  const Json& wanted = wanted_port(endpoint);
  labels["container"] = labels[meta + "pod_container_name"] = port.container;
  labels["endpoint"] = wanted.is_string() ? wanted.get<std::string>() : wanted.is_null() ? "" : json::dump(wanted);
  labels[meta + "pod_container_port_name"] = port.name;
  labels[meta + "pod_container_port_number"] = std::to_string(port.number);
  labels[meta + "endpoint_port_name"] = port.service_port;
  labels["__address__"] = url_host(ip) + (port.number == 0 ? "" : ":" + std::to_string(port.number));
  labels["__scheme__"] = json::str(endpoint, "scheme").empty() ? "http" : to_lower(json::str(endpoint, "scheme"));
  labels["__metrics_path__"] = json::str(endpoint, "path").empty() ? "/metrics" : json::str(endpoint, "path");
  for (const auto& parameter : json::object_or_empty(json::find(endpoint, "params")).items())
    if (const auto values = json::strings(parameter.value()); !values.empty())
      labels[kParameter + parameter.key()] = values[0];
  return labels;
}

std::string query_of(const Labels& labels, const Json& endpoint) {
  std::vector<std::string> pairs;
  for (const auto& [label, first] : labels) {
    if (!label.starts_with(kParameter)) continue;
    const std::string name = label.substr(std::string_view(kParameter).size());
    std::vector<std::string> values = json::strings(json::find(endpoint, {"params", name}));
    values.resize(std::max<size_t>(values.size(), 1));
    values[0] = first;
    for (const std::string& value : values) pairs.push_back(url_encode(name) + "=" + url_encode(value));
  }
  return pairs.empty() ? "" : "?" + join(pairs, "&");
}

// A server can reach what a pod cannot, so rules may change the port but not the host.
Result<Target> make_target(Labels labels, const std::string& ip, std::shared_ptr<const MonitorEndpoint> endpoint) {
  const std::string host = url_host(ip) + ":", scheme = labels["__scheme__"];
  std::string address = labels["__address__"];
  if (address == url_host(ip)) address += scheme == "https" ? ":443" : ":80";
  if (!address.starts_with(host) || !parse_int(address.substr(host.size())))
    return invalid_field("relabelings", "__address__ must stay the pod's address");
  if (scheme != "http" && scheme != "https") return invalid_field("scheme", "it must be http or https");
  std::vector<std::string> segments;
  for (const std::string_view segment : split(labels["__metrics_path__"], '/')) segments.push_back(url_encode(segment));
  const std::string path = join(segments, "/");
  std::string url =
      scheme + "://" + address + (path.starts_with('/') ? "" : "/") + path + query_of(labels, endpoint->spec);
  labels.emplace("instance", address);
  std::erase_if(labels, [](const auto& label) { return label.first.starts_with("__") || label.second.empty(); });
  return Target{std::move(url), std::move(labels), std::move(endpoint)};
}

}  // namespace

api::Gvr service_monitors_gvr() { return {"monitoring.coreos.com", "v1", "servicemonitors"}; }
api::Gvr pod_monitors_gvr() { return {"monitoring.coreos.com", "v1", "podmonitors"}; }

Result<Monitor> Monitor::parse(const Json& object, milliseconds default_interval) {
  Monitor monitor;
  const Json& spec = monitor.spec_ = json::find(object, "spec");
  const std::string ns = json::str(object, {"metadata", "namespace"});
  monitor.key_ = api::make_key(ns, json::str(object, {"metadata", "name"}));
  monitor.is_for_services_ = json::str(object, "kind") == "ServiceMonitor";
  const auto selector = api::LabelSelector::from_json(json::object_or_empty(json::find(spec, "selector")));
  if (!selector) return invalid_field("spec.selector", selector.error().message);
  monitor.selector_ = *selector;
  if (!json::boolean(spec, {"namespaceSelector", "any"})) {
    monitor.namespaces_ = json::strings(json::find(spec, {"namespaceSelector", "matchNames"}));
    if (monitor.namespaces_.empty()) monitor.namespaces_ = {ns};
  }
  monitor.is_by_tenant_ = client::is_written_by_tenant(object);
  if (monitor.is_by_tenant_ && monitor.namespaces_ != std::vector{ns})
    return invalid_field("spec.namespaceSelector",
                         "only a user who may create services/proxy everywhere may select other namespaces");
  const std::string field = monitor.is_for_services_ ? "endpoints" : "podMetricsEndpoints";
  if (json::list_of(spec, field).size() > kMostEndpoints)
    return invalid_field("spec." + field, "it has more than 100 entries");
  for (const Json& entry : json::list_of(spec, field)) {
    const std::string path = "spec." + field + "[" + std::to_string(monitor.endpoints_.size()) + "]";
    MonitorEndpoint endpoint = TRY(parse_endpoint(entry, path, default_interval));
    endpoint.rules.sample_limit = static_cast<uint64_t>(std::max<int64_t>(json::integer(spec, "sampleLimit"), 0));
    if (monitor.is_by_tenant_) endpoint.rules.forced["namespace"] = ns;
    monitor.endpoints_.push_back(std::make_shared<const MonitorEndpoint>(std::move(endpoint)));
  }
  return monitor;
}

bool Monitor::selects(const api::Meta& pod_or_service) const {
  return (namespaces_.empty() || std::ranges::count(namespaces_, pod_or_service.ns) > 0) &&
         selector_.matches(pod_or_service.labels);
}

Labels Monitor::discovered_labels(const Json& pod, const Json& service) const {
  const std::string meta = kMeta;
  Labels labels;
  add_metadata(labels, "pod", pod);
  labels["namespace"] = labels[meta + "namespace"] = json::str(pod, {"metadata", "namespace"});
  labels["pod"] = labels[meta + "endpoint_address_target_name"] = json::str(pod, {"metadata", "name"});
  labels[meta + "endpoint_address_target_kind"] = "Pod";
  labels[meta + "pod_uid"] = json::str(pod, {"metadata", "uid"});
  labels[meta + "pod_ip"] = json::str(pod, {"status", "podIP"});
  labels[meta + "pod_host_ip"] = json::str(pod, {"status", "hostIP"});
  labels[meta + "pod_phase"] = json::str(pod, {"status", "phase"});
  labels[meta + "pod_node_name"] = labels[meta + "endpoint_node_name"] = json::str(pod, {"spec", "nodeName"});
  labels[meta + "pod_ready"] = labels[meta + "endpoint_ready"] =
      api::condition_is_true(pod, "Ready") ? "true" : "false";
  for (const Json& owner : json::list_of(json::find(pod, "metadata"), "ownerReferences")) {
    if (!json::boolean(owner, "controller")) continue;
    labels[meta + "pod_controller_kind"] = json::str(owner, "kind");
    labels[meta + "pod_controller_name"] = json::str(owner, "name");
  }
  if (is_for_services_) {
    add_metadata(labels, "service", service);
    labels["service"] = labels[meta + "endpoints_name"] = json::str(service, {"metadata", "name"});
    copy_labels(labels, json::find(spec_, "targetLabels"), service);
  }
  copy_labels(labels, json::find(spec_, "podTargetLabels"), pod);
  labels["job"] = json::str(is_for_services_ ? service : pod, {"metadata", "labels", json::str(spec_, "jobLabel")},
                            json::str(service, {"metadata", "name"}, key_));
  return labels;
}

Result<std::vector<Target>> Monitor::targets_of(const Json& pod, const Json& service,
                                                const std::function<Status()>& admit) const {
  std::vector<Target> targets;
  const std::string ip = json::str(pod, {"status", "podIP"}), phase = json::str(pod, {"status", "phase"});
  if (!may_be_a_machine(ip) || phase == "Succeeded" || phase == "Failed") return targets;
  if (is_by_tenant_ && json::boolean(pod, {"spec", "hostNetwork"}))
    return invalid_field("spec.selector", "a tenant's monitor may not select a pod in the host's network");
  const Labels discovered = discovered_labels(pod, service);
  std::vector<Port> ports = ports_behind(service, pod);
  if (ports.empty()) ports.emplace_back();  // Relabeling may give it a number.
  for (const auto& endpoint : endpoints_) {
    const Json& wanted = wanted_port(endpoint->spec);
    const bool names_service_port = is_for_services_ && !json::str(endpoint->spec, "port").empty();
    for (const Port& port : ports) {
      if (!wanted.is_null() && !(names_service_port ? wanted == port.service_port : port.is(wanted))) continue;
      TRY(admit());
      Labels labels = labels_of_port(discovered, port, endpoint->spec, ip);
      if (endpoint->target_rules.apply(labels)) targets.push_back(TRY(make_target(std::move(labels), ip, endpoint)));
    }
  }
  return targets;
}

}  // namespace skerry::telemetry

#include "control/registry/convert_autoscaler.h"

#include <cctype>

#include "kube/api/custom_kind.h"
#include "kube/api/decode.h"
#include "kube/api/kinds.h"

namespace skerry::registry {
namespace {

struct Carried {
  const char *annotation, *part, *key;
  const char* amounts;  // of metrics: what their numbers are called
};
constexpr Carried kCarried[] = {
    {"autoscaling.alpha.kubernetes.io/metrics", "spec", "metrics", "target"},
    {"autoscaling.alpha.kubernetes.io/behavior", "spec", "behavior", nullptr},
    {"autoscaling.alpha.kubernetes.io/current-metrics", "status", "currentMetrics", "current"},
    {"autoscaling.alpha.kubernetes.io/conditions", "status", "conditions", nullptr}};

// The one source of a metric, from the names of one version to those of the other.
Json renamed_source(std::string_view kind, const Json& source, const std::string& amounts, bool to_v1) {
  const std::string a = "." + amounts;
  const std::pair<std::string, std::string> paths[] = {
      {".name", ".name"},
      {".container", ".container"},
      {".target", ".describedObject"},
      {".metricName", ".metric.name"},
      {kind == "external" ? ".metricSelector" : ".selector", ".metric.selector"},
      {a + "Value", a + ".value"},
      {kind == "object" ? ".averageValue" : a + "AverageValue", a + ".averageValue"},
      {a + "AverageUtilization", a + ".averageUtilization"}};
  Json out = Json::object();
  for (const auto& [v1, v2] : paths)
    if (const Json& value = api::at_path(source, to_v1 ? v2 : v1); !value.is_null())
      api::set_at_path(out, to_v1 ? v1 : v2, value);
  if (to_v1 || amounts != "target") return out;
  Json& target = out["target"];
  target["type"] = target.contains("averageUtilization") ? "Utilization"
                   : target.contains("averageValue")     ? "AverageValue"
                                                         : "Value";
  return out;
}

// Names in the annotation of the behavior begin with capitals.
Json with_initials(const Json& value, bool capital) {
  if (!value.is_structured()) return value;
  Json out = value.is_array() ? Json::array() : Json::object();
  for (const auto& item : value.items()) {
    std::string key = item.key();
    const auto first = static_cast<unsigned char>(key[0]);
    key[0] = static_cast<char>(capital ? std::toupper(first) : std::tolower(first));
    if (value.is_array()) out.push_back(with_initials(item.value(), capital));
    else out[key] = with_initials(item.value(), capital);
  }
  return out;
}

Json in_other_version(const Carried& carried, Json value, bool to_v1) {
  if (value.is_object()) return with_initials(value, to_v1);
  if (carried.amounts == nullptr) return value;
  for (Json& metric : value)
    for (const char* kind : {"object", "pods", "resource", "containerResource", "external"})
      if (json::find(metric, kind).is_object())
        metric[kind] = renamed_source(kind, metric[kind], carried.amounts, to_v1);
  return value;
}

Json taken_from(Json& object, const char* key) {
  Json value = json::find(object, key);
  if (object.is_object()) object.erase(key);
  return value;
}

Json cpu_percent(const Json& metric, const char* amounts) {
  if (json::str(metric, {"resource", "name"}) != "cpu") return {};
  return json::find(metric, {"resource", amounts, "averageUtilization"});
}

Json cpu_metric(const char* amounts, Json percent) {
  Json metric;
  metric["type"] = "Resource";
  metric["resource"]["name"] = "cpu";
  metric["resource"][amounts]["averageUtilization"] = std::move(percent);
  return metric;
}

void read_carried(const Carried& carried, const Json& text, Json& autoscaler) {
  if (!text.is_string()) return;
  auto value = json::parse_json(text.get_ref<const std::string&>());
  if (!value) return;
  Json trial;
  trial[carried.part][carried.key] = in_other_version(carried, std::move(*value), false);
  std::vector<std::string> warnings;
  if (!api::decode(*api::find_schema("autoscaling/v2.HorizontalPodAutoscaler"), "v2", "HorizontalPodAutoscaler", trial,
                   api::FieldValidation::kIgnore, warnings))
    return;
  if (Json read = taken_from(trial[carried.part], carried.key); !read.is_null())
    autoscaler[carried.part][carried.key] = std::move(read);
}

}  // namespace

void autoscaler_to_v1(Json& autoscaler) {
  Json &spec = autoscaler["spec"], &status = autoscaler["status"];
  const Json metrics = taken_from(spec, "metrics");
  for (const Json& metric : json::array_or_empty(metrics))
    if (Json percent = cpu_percent(metric, "target"); percent.is_null()) spec["metrics"].push_back(metric);
    else spec.emplace("targetCPUUtilizationPercentage", std::move(percent));
  for (const Json& metric : json::list_of(status, "currentMetrics"))
    if (Json percent = cpu_percent(metric, "current"); !percent.is_null())
      status["currentCPUUtilizationPercentage"] = std::move(percent);
  status.emplace("currentReplicas", 0);
  for (const Carried& carried : kCarried)
    if (Json value = taken_from(autoscaler[carried.part], carried.key); !value.empty())
      autoscaler["metadata"]["annotations"][carried.annotation] =
          json::dump(in_other_version(carried, std::move(value), true));
}

void autoscaler_to_v2(Json& autoscaler) {
  Json &spec = autoscaler["spec"], &status = autoscaler["status"], &metadata = autoscaler["metadata"];
  Json& current = status["currentMetrics"];
  if (Json percent = taken_from(status, "currentCPUUtilizationPercentage"); !percent.is_null())
    current.push_back(cpu_metric("current", std::move(percent)));
  if (json::integer(status, "currentReplicas") == 0) status.erase("currentReplicas");
  for (const Carried& carried : kCarried)
    read_carried(carried, taken_from(metadata["annotations"], carried.annotation), autoscaler);
  if (metadata["annotations"].empty()) metadata.erase("annotations");
  if (Json percent = taken_from(spec, "targetCPUUtilizationPercentage"); !percent.is_null()) {
    spec["metrics"].push_back(cpu_metric("target", std::move(percent)));
    spec["metrics"].back()["resource"]["target"]["type"] = "Utilization";
  }
  autoscaler["apiVersion"] = "autoscaling/v2";
  api::default_autoscaler(autoscaler);
}

}  // namespace skerry::registry

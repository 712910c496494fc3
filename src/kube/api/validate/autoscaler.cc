// HorizontalPodAutoscalers, as they are kept: in autoscaling/v2.
#include <algorithm>

#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

struct MetricKind {
  const char *type, *key;
  const char *wanted, *instead;  // amounts of its target
  const char *if_neither, *if_both;
};
constexpr const char *kNoResourceTarget = "must set either a target raw value or a target utilization",
                     *kTwoResourceTargets = "may not set both a target raw value and a target utilization";
constexpr MetricKind kMetricKinds[] = {
    {"Object", "object", "averageValue", "value", "must set either a target value or averageValue", nullptr},
    {"External", "external", "averageValue", "value", "must set either a target value for metric or a per-pod target",
     "may not set both a target value for metric and a per-pod target"},
    {"Pods", "pods", "averageValue", "averageValue", "must specify a positive target averageValue", nullptr},
    {"Resource", "resource", "averageUtilization", "averageValue", kNoResourceTarget, kTwoResourceTargets},
    {"ContainerResource", "containerResource", "averageUtilization", "averageValue", kNoResourceTarget,
     kTwoResourceTargets}};

void check_scaled_reference(const Spot& reference, bool needs_group) {
  for (const char* key : {"kind", "name"}) reference[key].need(path_segment_problem);
  const Spot version = reference["apiVersion"];
  const auto slashes = std::ranges::count(version.text(), '/');
  if (slashes > 1) version.invalid("unexpected GroupVersion string: " + version.text());
  else if (needs_group && (slashes == 0 || version.text()[0] == '/'))
    version.invalid_text(version.text(), "apiVersion must specify API group");
}

void check_metric_target(const Spot& target, const MetricKind& kind) {
  const Spot type = target["type"], wanted = target[kind.wanted], instead = target[kind.instead];
  type.need("must specify a metric target type");
  if (!type.is("Utilization Value AverageValue")) type.invalid("must be either Utilization, Value, or AverageValue");
  for (const char* key : {"value", "averageValue"})
    if (target[key] && target[key].amount() <= Quantity()) target[key].invalid("must be positive");
  target["averageUtilization"].at_least(1, "must be greater than 0");
  if (!wanted && !instead) wanted.required(kind.if_neither);
  if (wanted && instead && kind.if_both != nullptr) instead.forbidden(kind.if_both);
}

void check_metric_source(const Spot& source, const MetricKind& kind) {
  const std::string_view type = kind.type;
  if (type == "Object") check_scaled_reference(source["describedObject"], false);
  if (type.ends_with("Resource")) source["name"].need("must specify a resource name");
  else if (source["metric.name"].need("must specify a metric name")) source["metric.name"].check(path_segment_problem);
  if (type == "ContainerResource") {
    if (const Spot name = source["name"]; !name.empty()) check_resource_name(name, name.text(), false);
    if (source["container"].need("must specify a container")) source["container"].check(dns_label_problem);
  }
  check_metric_target(source["target"], kind);
}

void check_metric(const Spot& metric) {
  const Spot type = metric["type"];
  type.need("must specify a metric source type");
  type.one_of("ContainerResource External Object Pods Resource");
  int sources = 0;
  for (const MetricKind& kind : kMetricKinds)
    if (metric[kind.key] && ++sources == 1) check_metric_source(metric[kind.key], kind);
  for (const MetricKind& kind : kMetricKinds) {
    const Spot source = metric[kind.key];
    if (!source && type.is(kind.type)) source.required("must populate information for the given metric source");
    if (source && !type.is(kind.type) && sources > 1) source.forbidden("must populate the given metric source only");
  }
}

void check_scaling_rules(const Spot& rules) {
  if (!rules) return;
  const Spot window = rules["stabilizationWindowSeconds"];
  window.at_least(0, "must be greater than or equal to zero");
  if (window.number() > 3600) window.invalid("must be less than or equal to 3600");
  rules["selectPolicy"].one_of("Disabled Max Min");
  rules["tolerance"].not_negative();
  for (const Spot& policy : rules["policies"]) {
    policy["type"].one_of("Percent Pods");
    for (const char* key : {"value", "periodSeconds"}) policy[key].at_least(1, "must be greater than zero");
    if (policy["periodSeconds"].number() > 1800) policy["periodSeconds"].invalid("must be less than or equal to 1800");
  }
}

void check_autoscaler(const Spot& autoscaler) {
  const Spot spec = autoscaler["spec"], least = spec["minReplicas"], most = spec["maxReplicas"];
  bool works_without_pods = false;
  for (const Spot& metric : spec["metrics"]) works_without_pods |= metric["type"].is("Object External");
  if (least.number() != 0 || !works_without_pods) least.at_least(1, "must be greater than or equal to 1");
  most.at_least(1, "must be greater than 0");
  if (most.number() < least.number()) most.invalid("must be greater than or equal to `minReplicas`");
  check_scaled_reference(spec["scaleTargetRef"], !spec["scaleTargetRef.kind"].is("ReplicationController"));
  for (const Spot& metric : spec["metrics"]) check_metric(metric);
  if (least.number() == 0 && !works_without_pods)
    spec["metrics"].forbidden(
        "must specify at least one Object or External metric to support scaling to zero replicas");
  check_scaling_rules(spec["behavior.scaleUp"]);
  check_scaling_rules(spec["behavior.scaleDown"]);
}

}  // namespace

void validate_autoscaler(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_autoscaler);
}

void validate_autoscaler_status(FieldErrors& errors, const Json& object, const Json&) {
  Spot(errors, "status", json::find(object, "status")).none_negative("currentReplicas desiredReplicas");
}

}  // namespace skerry::api

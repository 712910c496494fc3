// Nodes.
#include "kube/api/validate/addresses.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/json/extent.h"

namespace skerry::api {
namespace {

void check_node_taints(const Spot& taints) {
  std::set<std::string> seen;
  for (const Spot& taint : taints) {
    const Spot key = taint["key"], effect = taint["effect"];
    key.check(qualified_name_problem);
    taint["value"].check(label_value_problem);
    if (effect.need()) effect.one_of("NoSchedule PreferNoSchedule NoExecute");
    if (!seen.insert(key.text() + ":" + effect.text()).second)
      taint.errors().add(
          "FieldValueDuplicate", taint.path(),
          "Duplicate value: " + json::dump(taint.json()) + ": taints must be unique by key and effect pair");
  }
}

void check_avoided_pods(const Spot& annotation) {
  for (const Spot& entry : annotation["preferAvoidPods"].told_at(annotation)) {
    const Spot owner = entry["podSignature.podController"], controls = owner["controller"];
    if (!owner) entry["PodSignature"].required();
    else if (!controls.is_true())
      controls.told_at(entry["PodSignature.PodController.Controller"]).invalid("must point to a controller");
  }
}

void check_node_annotation(const Spot& annotation, void (*rules)(const Spot&)) {
  if (annotation.empty()) return;
  const auto value = json::parse_json_body(annotation.text());
  if (value) rules(Spot(annotation.errors(), "", *value).told_at(annotation));
  else annotation.invalid(value.error().message);
}

void check_node_amounts(const Spot& node) {
  for (const Spot& amounts : {node["status.capacity"], node["status.allocatable"]})
    for (const Spot& amount : amounts) check_amount(amounts.member(amount.name()));
}

void check_node(const Spot& node) {
  const Spot annotations = node["metadata.annotations"], ranges = node["spec.podCIDRs"];
  check_node_annotation(annotations.member("scheduler.alpha.kubernetes.io/taints"), check_node_taints);
  check_node_annotation(annotations.member("scheduler.alpha.kubernetes.io/preferAvoidPods"), check_avoided_pods);
  check_node_taints(node["spec.taints"].told_at(node["metadata.taints"]));
  check_node_amounts(node);
  for (const Spot& range : ranges) check_cidr(range);
  const bool pair = ranges.size() == 2 && are_of_both_families(meant_range(ranges.at(0).text()).address,
                                                               meant_range(ranges.at(1).text()).address);
  if (ranges.size() > 1 && !pair) ranges.invalid("may specify no more than one CIDR for each IP family");
  if (const Spot id = node["spec.externalID"]) id.warn("this field is deprecated, and is unused by Kubernetes");
}

void check_node_status(const Spot& node) {
  check_node_amounts(node);
  std::set<std::string> seen;
  for (const Spot& address : node["status.addresses"])
    if (!seen.insert(address["type"].text() + " " + address["address"].text()).second) address.duplicate();
}

}  // namespace

void validate_node(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_node);
  if (old == nullptr) return;
  const Spot spec(errors, "spec", json::find(object, "spec")), before(errors, "spec", json::find(*old, "spec"));
  auto replaces = [&](const char* key) { return before[key] && before[key].json() != spec[key].json(); };
  // Unlike in Kubernetes, a node gets a second family without being made anew: from who says that he means it.
  const Spot ranges = spec["podCIDRs"], had = before["podCIDRs"];
  const bool adds_family =
      had.size() == 1 && ranges.size() == 2 && ranges.at(0).text() == had.at(0).text() &&
      ranges.at(1).text() == json::str(object, {"metadata", "annotations", "skerry.io/added-pod-range"});
  if (replaces("podCIDR") || (replaces("podCIDRs") && !adds_family))
    spec["podCIDRs"].forbidden("node updates may not change podCIDR except from \"\" to valid");
  if (replaces("providerID"))
    spec["providerID"].forbidden("node updates may not change providerID except from \"\" to valid");
  if (spec["externalID"].text() != before["externalID"].text()) spec["externalID"].forbidden("may not be updated");
}

void validate_node_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_node_status);
}

}  // namespace skerry::api

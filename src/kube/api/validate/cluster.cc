// Namespaces, Leases, PriorityClasses and RuntimeClasses.
#include "kube/api/validate/pod_parts.h"
#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

void check_namespace(const Spot& ns) {
  const Spot finalizers = ns["spec.finalizers"];
  for (const Spot& name : finalizers) {
    finalizers.check(qualified_name_problem, name.text());
    if (name.text().find('/') == std::string::npos && !name.is("kubernetes orphan foregroundDeletion"))
      finalizers.invalid_text(name.text(), "name is neither a standard finalizer name nor is it fully qualified");
  }
}

void check_namespace_status(const Spot& ns) {
  const Spot phase = ns["status.phase"].told_at(ns["status.Phase"]), ends = ns["metadata.deletionTimestamp"];
  if (!ends && !phase.is("Active")) phase.invalid("may only be 'Active' if `deletionTimestamp` is empty");
  if (ends && !phase.is("Terminating")) phase.invalid("may only be 'Terminating' if `deletionTimestamp` is not empty");
}

std::string system_priority_problem(const std::string& name, const Spot& priority) {
  if (!is_among(name, "system-node-critical system-cluster-critical"))
    return name + " is not a known system priority class";
  const int64_t value = name == "system-node-critical" ? 2000001000 : 2000000000;
  if (priority["value"].number() != value)
    return "value of " + name + " PriorityClass must be " + std::to_string(value);
  return priority["globalDefault"].is_true() ? "globalDefault of " + name + " PriorityClass must be false" : "";
}

void check_runtime_class(const Spot& runtime) {
  FieldErrors& errors = runtime.errors();
  if (const Spot overhead = runtime["overhead.podFixed"]) check_overhead(overhead.told_at(runtime["overhead"]));
  const Spot selector = runtime["scheduling.nodeSelector"], tolerations = runtime["scheduling.tolerations"];
  selector.apply(validate_labels);
  for (const Spot& label : selector) selector.warn(node_label_advice(label.name()));
  validate_tolerations(errors, "scheduling.tolerations.tolerations", tolerations.json());
  std::set<std::string> seen;
  for (const Spot& toleration : tolerations) {
    std::string all;
    for (const char* key : {"key", "operator", "value", "effect"}) all += toleration[key].text() + " ";
    if (!seen.insert(all).second) toleration.duplicate();
  }
}

}  // namespace

void validate_namespace(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_namespace);
}

void validate_namespace_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_namespace_status);
}

void validate_lease(FieldErrors& errors, const Json& object, const Json*) {
  const Spot lease(errors, "", object), seconds = lease["spec.leaseDurationSeconds"];
  if (seconds && seconds.number() <= 0) seconds.invalid("must be greater than 0");
  lease["spec.leaseTransitions"].not_negative();
}

void validate_priority_class(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot priority(errors, "", object), name = priority["metadata.name"], value = priority["value"],
                                           policy = priority["preemptionPolicy"];
  if (old != nullptr) {
    if (json::integer(*old, "value") != value.number()) value.forbidden("may not be changed in an update.");
    return keep_fields(errors, object, *old, "preemptionPolicy");
  }
  if (!name.text().starts_with("system-")) {
    if (value.number() > 1000000000) value.forbidden("maximum allowed value of a user defined priority is 1000000000");
  } else if (const std::string problem = system_priority_problem(name.text(), priority); !problem.empty()) {
    name.forbidden("priority class names with 'system-' prefix are reserved for system use only. error: " + problem);
  }
  if (policy.need()) policy.one_of("PreemptLowerPriority Never");
}

void validate_runtime_class(FieldErrors& errors, const Json& object, const Json* old) {
  if (old != nullptr) keep_fields(errors, object, *old, "handler");
  else Spot(errors, "handler", json::find(object, "handler")).check(dns_label_problem);
  tell_new_faults(errors, object, old, check_runtime_class);
}

}  // namespace skerry::api

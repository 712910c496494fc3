// Deployments, ReplicaSets, StatefulSets, DaemonSets and what is near them.
#include "kube/api/validate/workloads.h"

#include "kube/api/selector.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kNotSelected = "`selector` does not match template `labels`";

// 3 of 3, "3%" and "3".
int64_t count_or_percent(const Spot& count) {
  std::string_view text = count.text();
  if (text.ends_with('%')) text.remove_suffix(1);
  return parse_int(text).value_or(count.number());
}

// A number of pods, or a part of all.
void check_share(const Spot& count) {
  count.apply(validate_count_or_percent);
  if (count.text().ends_with('%') && count_or_percent(count) > 100) count.invalid("must not be greater than 100%");
}

// Of pods that run until they are replaced.
void check_lasting_template(const Spot& pod_template, const std::string& kind) {
  validate_pod_template(pod_template.errors(), pod_template.path(), pod_template.json());
  pod_template["spec.restartPolicy"].one_of("Always");
  pod_template["spec"].forbid_all("activeDeadlineSeconds", "activeDeadlineSeconds in " + kind + " is not Supported");
}

bool check_own_selector(const Spot& spec, const std::string& kind) {
  const Spot selector = spec["selector"];
  if (selector && selector.empty()) selector.invalid("empty selector is invalid for " + kind);
  return check_selects_template(spec);
}

void check_replica_set(const Spot& set) {
  const Spot spec = set["spec"];
  spec.none_negative("replicas minReadySeconds");
  if (!spec["selector"]) spec["selector"].required();
  if (!check_own_selector(spec, "deployment")) spec["selector"].invalid("invalid label selector");
  check_lasting_template(spec["template"], "ReplicaSet");
}

void check_replication_controller(const Spot& controller) {
  const Spot spec = controller["spec"], labels = spec["template.metadata.labels"];
  spec.none_negative("replicas minReadySeconds");
  spec["selector"].need();
  if (!spec["template"]) return spec["template"].required();
  if (!spec["selector"].empty() && !LabelSelector::from_map(spec["selector"].json()).matches_json(labels.json()))
    labels.invalid(kNotSelected);
  check_lasting_template(spec["template"], "ReplicationController");
}

void check_deployment(const Spot& deployment) {
  check_replica_set(deployment);
  const Spot spec = deployment["spec"], strategy = spec["strategy"], rolling = strategy["rollingUpdate"];
  if (strategy["type"].is("RollingUpdate")) {
    const Spot unavailable = rolling["maxUnavailable"], surge = rolling["maxSurge"];
    check_share(unavailable);
    surge.apply(validate_count_or_percent);
    if (count_or_percent(unavailable) == 0 && count_or_percent(surge) == 0)
      unavailable.invalid("may not be 0 when `maxSurge` is 0");
  } else if (!strategy["type"].is("Recreate")) {
    spec.errors().not_supported(strategy.path(), strategy.json(), {"Recreate", "RollingUpdate"});
  } else if (rolling) {
    rolling.forbidden("may not be specified when strategy `type` is 'Recreate'");
  }
  spec.none_negative("revisionHistoryLimit progressDeadlineSeconds");
  if (const Spot deadline = spec["progressDeadlineSeconds"];
      deadline && deadline.number() <= spec["minReadySeconds"].number())
    deadline.invalid("must be greater than minReadySeconds");
}

void check_daemon_set(const Spot& set) {
  const Spot spec = set["spec"], strategy = spec["updateStrategy"];
  check_own_selector(spec, "daemonset");
  check_lasting_template(spec["template"], "DaemonSet");
  spec.none_negative("minReadySeconds revisionHistoryLimit");
  if (strategy["type"].is("OnDelete")) return;
  if (!strategy["type"].is("RollingUpdate"))
    return spec.errors().not_supported(strategy.path(), strategy.json(), {"RollingUpdate", "OnDelete"});
  // Exactly one of both says how a node's pod is replaced: taken away first, or joined by the new one first.
  const Spot unavailable = strategy["rollingUpdate.maxUnavailable"], surge = strategy["rollingUpdate.maxSurge"];
  check_share(unavailable);
  check_share(surge);
  const bool takes = count_or_percent(unavailable) != 0, joins = count_or_percent(surge) != 0;
  if (takes && joins) surge.invalid("may not be set when maxUnavailable is non-zero");
  if (!takes && !joins) unavailable.required("cannot be 0 when maxSurge is 0");
}

void check_stateful_strategy(const Spot& strategy) {
  const Spot rolling = strategy["rollingUpdate"], unavailable = rolling["maxUnavailable"];
  if (!strategy["type"].is("RollingUpdate OnDelete")) return strategy.invalid("must be 'RollingUpdate' or 'OnDelete'");
  if (rolling && strategy["type"].is("OnDelete"))
    return rolling.invalid("only allowed for updateStrategy 'RollingUpdate'");
  rolling["partition"].not_negative();
  check_share(unavailable);
  if (unavailable && count_or_percent(unavailable) == 0) unavailable.invalid("cannot be 0");
}

// As the pods will have it: with a volume for each claim, and without the names that each is given anyway.
Json stateful_template(const Spot& spec) {
  const Texts claims = spec["volumeClaimTemplates"].texts("metadata.name");
  Json made = spec["template"].json(), volumes = Json::array();
  for (std::string_view name : claims) {
    Json& volume = volumes.emplace_back();
    volume["name"] = volume["persistentVolumeClaim"]["claimName"] = name;
  }
  for (const Spot& volume : spec["template.spec.volumes"])
    if (!claims.contains(volume["name"].text())) volumes.push_back(volume.json());
  made["spec"]["volumes"] = std::move(volumes);
  for (const char* key : {"hostname", "subdomain"}) made["spec"].erase(key);
  return made;
}

void check_stateful_set(const Spot& set) {
  const Spot spec = set["spec"];
  if (const Spot policy = spec["podManagementPolicy"]; !policy.is("OrderedReady Parallel"))
    policy.invalid("must be 'OrderedReady' or 'Parallel'");
  check_stateful_strategy(spec["updateStrategy"]);
  const Spot retention = spec["persistentVolumeClaimRetentionPolicy"];
  for (const char* key : {"whenDeleted", "whenScaled"}) retention[key].one_of("Retain Delete");
  spec.none_negative("replicas minReadySeconds");
  spec["ordinals.start"].not_negative();
  if (!spec["serviceName"].empty()) spec["serviceName"].check(dns_label_problem);
  if (!spec["selector"]) spec["selector"].required();
  if (!check_own_selector(spec, "statefulset")) spec["selector"].invalid("");
  check_lasting_template(Spot(set.errors(), "spec.template", stateful_template(spec)), "StatefulSet");
  if (const Spot limit = spec["revisionHistoryLimit"]; limit.number() < 0)
    limit.warn("a negative value retains all historical revisions; a value >= 0 is recommended");
}

// Every number in the status of these kinds counts something.
void check_replica_counts(const Spot& object) {
  const Spot status = object["status"], available = status["availableReplicas"];
  for (const Spot& entry : status)
    if (entry.number() < 0) status.member(entry.name()).not_negative();
  for (const char* part :
       {"fullyLabeledReplicas", "updatedReplicas", "currentReplicas", "readyReplicas", "availableReplicas"})
    if (status[part] && status[part].number() > status["replicas"].number())
      status[part].invalid("cannot be greater than status.replicas");
  if (available.number() > status["readyReplicas"].number())
    available.invalid_number(object["kind"].is("StatefulSet") ? "cannot be greater than status.readyReplicas"
                                                              : "cannot be greater than readyReplicas");
}

void check_disruption_budget(const Spot& budget) {
  const Spot spec = budget["spec"], least = spec["minAvailable"], most = spec["maxUnavailable"];
  if (least && most) spec.invalid("minAvailable and maxUnavailable cannot be both set");
  check_share(least);
  check_share(most);
  spec["selector"].apply(validate_label_selector);
  spec["unhealthyPodEvictionPolicy"].one_of("AlwaysAllow IfHealthyBudget");
}

void keep_selector(FieldErrors& errors, const Json& object, const Json& old) {
  validate_immutable(errors, "spec.selector", json::find(object, {"spec", "selector"}),
                     json::find(old, {"spec", "selector"}));
}

}  // namespace

bool check_selects_template(const Spot& spec) {
  const Spot selector = spec["selector"], labels = spec["template.metadata.labels"];
  const size_t before = spec.errors().causes().size();
  selector.apply(validate_label_selector);
  const auto parsed = LabelSelector::from_json(selector.json());
  if (!parsed || spec.errors().causes().size() > before) return false;
  if (!selector || !parsed->matches_json(labels.json())) labels.invalid(kNotSelected);
  return true;
}

void warn_of_name_for_pods(FieldErrors& errors, const Json& object) {
  if (const std::string problem = dns_label_problem(json::str(object, {"metadata", "name"})); !problem.empty())
    errors.warn(
        "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label "
        "is recommended: [" +
        in_one_line(problem, " ") + "]");
}

void validate_deployment(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_deployment);
  if (old == nullptr) warn_of_name_for_pods(errors, object);
  else keep_selector(errors, object, *old);
}

void validate_replica_set(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_replica_set);
  if (old == nullptr) warn_of_name_for_pods(errors, object);
  else keep_selector(errors, object, *old);
}

void validate_replication_controller(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_replication_controller);
  if (old == nullptr) warn_of_name_for_pods(errors, object);
}

void validate_daemon_set(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_daemon_set);
  if (old != nullptr) keep_selector(errors, object, *old);
}

void validate_stateful_set(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_stateful_set);
  if (old == nullptr) {
    const Spot set(errors, "", object);
    for (const Spot& claim : set["spec.volumeClaimTemplates"]) check_claim_spec(claim["spec"]);
    return;
  }
  for (const char* key : {"selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"})
    if (json::find(object, {"spec", key}) != json::find(*old, {"spec", key}))
      return errors.forbidden("spec",
                              "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
                              "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and "
                              "'minReadySeconds' are forbidden");
}

void validate_replicas_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_replica_counts);
  const int64_t collisions = json::integer(object, {"status", "collisionCount"});
  if (collisions < json::integer(old, {"status", "collisionCount"}))
    errors.invalid("status.collisionCount", collisions, "cannot be decremented");
}

void validate_controller_revision(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& data = json::find(object, "data");
  validate_non_negative(errors, "revision", json::find(object, "revision"));
  if (old != nullptr) validate_immutable(errors, "data", data, json::find(*old, "data"));
  else if (!data.is_object())
    errors.required("data", data.is_null() ? "data is mandatory" : "data must be a valid JSON object");
}

void validate_disruption_budget(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_disruption_budget);
}

void validate_disruption_budget_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, [](const Spot& budget) {
    budget["status.conditions"].apply(validate_conditions);
    budget["status"].none_negative("disruptionsAllowed currentHealthy desiredHealthy expectedPods");
  });
}

}  // namespace skerry::api

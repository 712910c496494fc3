// Pods, claims and volumes.
#include <map>
#include <set>

#include "control/registry/strategy.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

constexpr size_t kMostProfileWarnings = 16;

constexpr size_t kMostOwnLabels = 1000;  // each key becomes a hundred times as large

// Terms of affinity and constraints of spread, wherever they stand below `value`, select by the pod's own labels.
void select_by_own_labels(Json& value, const Json& labels, size_t& added) {
  if (!value.is_structured()) return;
  if (!json::find(value, "labelSelector").is_object()) {
    for (Json& inner : value) select_by_own_labels(inner, labels, added);
    return;
  }
  for (const auto& [list, op] : {std::pair{"matchLabelKeys", "In"}, std::pair{"mismatchLabelKeys", "NotIn"}}) {
    std::set<std::string> done;
    for (const std::string& key : json::strings(json::find(value, list))) {
      const Json& label = json::find(labels, key);
      if (!label.is_string() || !is_label_value(label.get_ref<const std::string&>()) || !done.insert(key).second)
        continue;
      if (++added > kMostOwnLabels) return;
      Json& expression = value["labelSelector"]["matchExpressions"].emplace_back();
      expression["key"] = key;
      expression["operator"] = op;
      expression["values"].push_back(label);
    }
  }
}

// AppArmor's annotations are an older form of the containers' field.
void take_annotated_profiles(Json& spec, const Json& annotations, std::vector<std::string>& warnings) {
  if (annotations.empty() || json::str(spec, {"os", "name"}) == "windows") return;
  std::set<std::string> done;
  for (const char* list : {"containers", "initContainers"})
    for (size_t i = 0; i < json::list_of(spec, list).size(); ++i) {
      Json& container = spec[list][i];
      const std::string key = std::string(api::kAppArmorAnnotation) + json::str(container, "name");
      if (!done.insert(key).second || json::find(container, "securityContext").contains("appArmorProfile")) continue;
      Json profile = api::annotated_profile(json::str(annotations, key));
      if (profile.is_null() || profile == json::find(spec, {"securityContext", "appArmorProfile"})) continue;
      container["securityContext"]["appArmorProfile"] = std::move(profile);
      if (warnings.size() < kMostProfileWarnings && is_qualified_name(key))
        warnings.push_back("metadata.annotations[" + key +
                           "]: deprecated since v1.30; use the \"appArmorProfile\" field instead");
    }
}

void keep_unless_told(Json& now, const Json& old, const char* key) {
  if (now.is_object() && !now.contains(key) && old.contains(key)) now[key] = old[key];
}

// Two fields name where a claim's data comes from. The older one alone is heard only for the kinds that it always knew.
void align_data_sources(Json& claim, const Json& old) {
  Json& spec = claim["spec"];
  if (spec.contains("dataSourceRef")) {
    if (!spec.contains("dataSource") && !spec["dataSourceRef"].contains("namespace"))
      spec["dataSource"] = spec["dataSourceRef"];
  } else if (spec.contains("dataSource")) {
    const std::string kind = json::str(spec["dataSource"], "apiGroup") + "/" + json::str(spec["dataSource"], "kind");
    if (kind == "/PersistentVolumeClaim" || kind == "snapshot.storage.k8s.io/VolumeSnapshot" ||
        json::find(old, "spec").contains("dataSource"))
      spec["dataSourceRef"] = spec["dataSource"];
    else spec.erase("dataSource");
  }
}

}  // namespace

Status prepare_pod(StrategyContext& context, Json& pod) {
  Json &spec = pod["spec"], &status = pod["status"] = Json::object();
  status["phase"] = "Pending";
  status["qosClass"] = api::pod_qos_class(pod);
  if (!json::list_of(spec, "schedulingGates").empty())
    status["conditions"].push_back({{"type", "PodScheduled"},
                                    {"status", "False"},
                                    {"lastTransitionTime", format_rfc3339(context.clock.now())},
                                    {"reason", "SchedulingGated"},
                                    {"message", "Scheduling is blocked due to non-empty scheduling gates"}});
  size_t added = 0;
  for (const char* key : {"affinity", "topologySpreadConstraints"})
    if (spec.contains(key)) select_by_own_labels(spec[key], json::find(pod, {"metadata", "labels"}), added);
  if (added > kMostOwnLabels)
    return Error(Reason::kBadRequest,
                 "the pod selects by its own labels more than " + std::to_string(kMostOwnLabels) + " times");
  take_annotated_profiles(spec, json::find(pod, {"metadata", "annotations"}), context.warnings);
  return {};
}

Status prepare_pod_update(StrategyContext&, Json& pod, const Json&) {
  Json& status = pod["status"];
  if (!status.is_object()) status = Json::object();
  if (!status.contains("qosClass")) status["qosClass"] = api::pod_qos_class(pod);
  return {};
}

// A client that does not know these fields does not take them away.
Status prepare_pod_status(StrategyContext&, Json& pod, const Json& old) {
  Json& status = pod["status"];
  const Json& before = json::find(old, "status");
  keep_unless_told(status, before, "qosClass");
  keep_unless_told(status, before, "observedGeneration");
  if (!status.contains("conditions")) return {};
  std::map<std::string, Json*> untold;
  for (Json& condition : status["conditions"])
    if (!condition.contains("observedGeneration")) untold.emplace(json::str(condition, "type"), &condition);
  if (untold.empty()) return {};
  for (const Json& was : json::list_of(before, "conditions"))
    if (const auto now = untold.find(json::str(was, "type")); now != untold.end())
      keep_unless_told(*now->second, was, "observedGeneration");
  return {};
}

Status prepare_claim(StrategyContext&, Json& claim) {
  claim["status"] = {{"phase", "Pending"}};
  align_data_sources(claim, Json());
  return {};
}

Status prepare_claim_update(StrategyContext&, Json& claim, const Json& old) {
  align_data_sources(claim, old);
  return {};
}

Status prepare_volume(StrategyContext& context, Json& volume) {
  volume["status"] = {{"phase", "Pending"}};
  return prepare_volume_status(context, volume, Json());
}

Status prepare_volume_status(StrategyContext& context, Json& volume, const Json& old) {
  constexpr const char* kSince = "lastPhaseTransitionTime";
  Json& status = volume["status"];
  const Json& before = json::find(old, "status");
  keep_unless_told(status, before, kSince);
  if (json::str(status, "phase") != json::str(before, "phase") &&
      json::str(status, kSince) == json::str(before, kSince))
    status[kSince] = format_rfc3339(context.clock.now());
  return {};
}

}  // namespace skerry::registry

#include "delivery/gitops/applications/blockers.h"

#include <algorithm>
#include <set>

#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"
#include "kube/api/toleration.h"

namespace skerry::gitops {
namespace {

std::set<std::string> addresses_of_service(const Json& object) {
  if (!ObjectId::of(object).is("", "Service")) return {};
  const Json& spec = json::find(object, "spec");
  std::set<std::string> all{json::str(spec, "clusterIP"), std::to_string(json::integer(spec, "healthCheckNodePort"))};
  for (const std::string& ip : json::strings(json::find(spec, "clusterIPs"))) all.insert(ip);
  for (const Json& port : json::list_of(spec, "ports")) all.insert(std::to_string(json::integer(port, "nodePort")));
  for (const char* unset : {"", "0", "None"}) all.erase(unset);
  return all;
}

}  // namespace

bool share_service_address(const Json& a, const Json& b) {
  const std::set<std::string> taken = addresses_of_service(a);
  return std::ranges::any_of(addresses_of_service(b), [&](const std::string& one) { return taken.contains(one); });
}

bool is_long_running_workload(const ObjectId& id) {
  return id.is("apps", "Deployment") || id.is("apps", "StatefulSet") || id.is("apps", "DaemonSet") ||
         id.is("apps", "ReplicaSet") || id.is("argoproj.io", "Rollout") || id.is("", "Pod");
}

bool is_pod_of_workload(const api::Meta& pod, const ObjectId& workload) {
  if (workload.is("", "Pod")) return pod.name == workload.name;
  const api::OwnerReference* owner = pod.controller();
  if (owner == nullptr) return false;
  if (workload.kind != "Deployment" && workload.kind != "Rollout")
    return owner->kind == workload.kind && owner->name == workload.name;
  return owner->kind == "ReplicaSet" && owner->name.substr(0, owner->name.rfind('-')) == workload.name;
}

bool fits_empty_node(const Json& workload, const Json& node) {
  const Json& pod = pod_template_of(workload);
  if (node.is_null() || json::boolean(node, {"spec", "unschedulable"}) || !api::pod_matches_node(pod, node))
    return false;
  if (api::untolerated_taint(json::find(node, {"spec", "taints"}), json::find(pod, {"spec", "tolerations"}),
                             {"NoSchedule", "NoExecute"}) != nullptr)
    return false;
  api::ResourceAmounts allocatable = api::amounts_from_json(json::find(node, {"status", "allocatable"}));
  api::ResourceAmounts needed = api::pod_requests(pod);
  needed.merge(api::containers_total(json::find(pod, "spec"), "limits"));  // A missing request defaults to the limit.
  return std::ranges::none_of(needed, [&](const auto& one) { return allocatable[one.first] < one.second; });
}

const Json& pod_template_of(const Json& workload) {
  const ObjectId id = ObjectId::of(workload);
  if (id.is("batch", "CronJob")) return json::find(workload, {"spec", "jobTemplate", "spec", "template"});
  return id.is("", "Pod") ? workload : json::find(workload, {"spec", "template"});
}

std::set<std::string> claims_defined_by(const ObjectId& id, const Json& object) {
  std::set<std::string> names;
  if (id.is("", "PersistentVolumeClaim")) names.insert(id.name);
  const std::string first = std::to_string(json::integer(object, {"spec", "ordinals", "start"}));
  for (const Json& claim : json::list_of(json::find(object, "spec"), "volumeClaimTemplates"))
    names.insert(json::str(claim, {"metadata", "name"}) + "-" + id.name + "-" + first);
  return names;
}

std::vector<ObjectId> claims_of_workload(const Json& workload) {
  std::vector<ObjectId> claims;
  for (const Json& volume : json::list_of(json::find(pod_template_of(workload), "spec"), "volumes"))
    if (const std::string name = json::str(volume, {"persistentVolumeClaim", "claimName"}); !name.empty())
      claims.push_back({"v1", "PersistentVolumeClaim", ObjectId::of(workload).ns, name});
  return claims;
}

bool has_ephemeral_volume(const Json& workload) {
  return std::ranges::any_of(
      json::list_of(json::find(pod_template_of(workload), "spec"), "volumes"),
      [](const Json& volume) { return volume.contains("emptyDir") || volume.contains("ephemeral"); });
}

bool controls_admission(const ObjectId& id) {
  return id.api_version.starts_with("admissionregistration.k8s.io/") || id.is("", "ResourceQuota") ||
         id.is("", "LimitRange");
}

}  // namespace skerry::gitops

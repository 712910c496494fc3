#include "control/rebalancer/workload.h"

#include <algorithm>

#include "control/scheduler/framework.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::rebalancer {
namespace {

constexpr int64_t kSystemCriticalPriority = 2'000'000'000;

bool has_any_of(const Json& volume, std::initializer_list<const char*> sources) {
  return std::ranges::any_of(sources, [&](const char* source) { return volume.contains(source); });
}

// It uses a device of its node, or an image that was put only there.
bool depends_on_node(const Json& container) {
  for (const auto& limit : json::object_or_empty(json::find(container, {"resources", "limits"})).items())
    if (limit.key().find('/') != std::string::npos) return true;
  return json::str(container, "imagePullPolicy") == "Never";
}

}  // namespace

bool Workload::is_complete() const {
  const Json value = owner->json();
  const int64_t replicas = json::integer(value, {"spec", "replicas"});
  const auto serves = [](const api::ObjectPtr& pod) { return !pod->meta().deleting && api::is_pod_ready(pod->json()); };
  return std::ssize(pods) == replicas && json::integer(value, {"status", "availableReplicas"}) == replicas &&
         json::integer(value, {"status", "observedGeneration"}) == owner->meta().generation &&
         std::ranges::all_of(pods, serves);
}

bool Workload::replaces_in_kind() const {
  const Json value = owner->json();
  const std::string revision = json::str(value, {"status", "updateRevision"});
  const auto is_current = [&](const api::ObjectPtr& pod) {
    const std::string* hash = api::find_label(pod->meta().labels, "controller-revision-hash");
    return revision.empty() || (hash != nullptr && *hash == revision);
  };
  return !owner->meta().deleting && json::str(value, {"spec", "template", "spec", "nodeName"}).empty() &&
         std::ranges::all_of(pods, is_current);
}

Workloads group_pods(const std::vector<api::ObjectPtr>& owners, const std::vector<api::ObjectPtr>& pods) {
  Workloads workloads;
  for (const api::ObjectPtr& owner : owners) workloads[owner->meta().uid].owner = owner;
  for (const api::ObjectPtr& pod : pods) {
    const api::OwnerReference* owner = pod->meta().controller();
    const auto workload = owner != nullptr ? workloads.find(owner->uid) : workloads.end();
    const std::string phase = api::phase_of_pod(*pod);
    if (workload != workloads.end() && phase != "Succeeded" && phase != "Failed") workload->second.pods.push_back(pod);
  }
  std::erase_if(workloads, [](const auto& entry) { return entry.second.pods.empty(); });

  const auto rollout_of = [](const Workload& workload) {
    const api::OwnerReference* parent = workload.owner->meta().controller();
    return parent != nullptr && (parent->kind == "Deployment" || parent->kind == "Rollout") ? parent->uid : "";
  };
  std::map<std::string, int> versions;
  for (const auto& entry : workloads) ++versions[rollout_of(entry.second)];
  versions.erase("");
  for (auto& entry : workloads) entry.second.is_in_rollout = versions[rollout_of(entry.second)] > 1;
  return workloads;
}

bool is_movable(const Json& pod) {
  const Json &spec = json::find(pod, "spec"), &annotations = json::find(pod, {"metadata", "annotations"});
  const std::string safe_to_evict = json::str(annotations, "cluster-autoscaler.kubernetes.io/safe-to-evict");
  constexpr char kEvict[] = "descheduler.alpha.kubernetes.io/evict";
  // The descheduler takes any value for consent. Here an unknown one keeps the pod, as it may well mean "no".
  const std::string evict = json::str(annotations, kEvict);
  if (safe_to_evict == "false" || (!evict.empty() && !parse_bool(evict).value_or(false)) ||
      annotations.contains("descheduler.alpha.kubernetes.io/prefer-no-eviction"))
    return false;
  // Virtual machines, host programs and devices have state that no volume shows.
  if (spec.contains("runtimeClassName") || !json::list_of(spec, "resourceClaims").empty() ||
      json::find(pod, {"metadata", "labels"}).contains(scheduler::kGangLabel) ||
      json::integer(spec, "priority") >= kSystemCriticalPriority)
    return false;
  for (const char* list : {"containers", "initContainers"})
    if (std::ranges::any_of(json::list_of(spec, list), depends_on_node)) return false;
  const bool may_lose_data = safe_to_evict == "true" || annotations.contains(kEvict);
  return std::ranges::all_of(json::list_of(spec, "volumes"), [&](const Json& volume) {
    return has_any_of(volume, {"configMap", "secret", "projected", "downwardAPI", "image"}) ||
           (may_lose_data && has_any_of(volume, {"emptyDir", "hostPath"}));
  });
}

}  // namespace skerry::rebalancer

#include "ops/migrate/expectation.h"

#include <map>

#include "kube/api/pod.h"
#include "kube/health/cluster.h"
#include "ops/migrate/packaged.h"

namespace skerry::migrate {
namespace {

// "Deployment shop/web". A Deployment stands for all its ReplicaSets, so that a rollout may continue.
std::string workload_name(const api::Object& pod) {
  const api::OwnerReference* owner = pod.meta().controller();
  if (owner == nullptr || owner->kind == "Node") return "Pod " + pod.key();
  const std::string* hash = api::find_label(pod.meta().labels, "pod-template-hash");
  if (owner->kind == "ReplicaSet" && hash != nullptr && owner->name.ends_with("-" + *hash))
    return "Deployment " + api::make_key(pod.meta().ns, owner->name.substr(0, owner->name.size() - hash->size() - 1));
  return owner->kind + " " + api::make_key(pod.meta().ns, owner->name);
}

bool is_serving(const Json& pod) {
  return api::is_pod_active(pod) && api::is_pod_ready(pod) && json::str(pod, {"spec", "restartPolicy"}) == "Always";
}

// Null if the workload is of another kind, or does not exist.
Json workload_object(const ClusterFacts& cluster, const std::string& workload) {
  const std::string kind = workload.substr(0, workload.find(' '));
  if (kind != "Deployment" && kind != "StatefulSet" && kind != "DaemonSet") return {};
  const api::Gvr& gvr = kind == "Deployment"    ? api::kDeployments
                        : kind == "StatefulSet" ? api::kStatefulSets
                                                : api::kDaemonSets;
  return cluster.find(gvr, workload.substr(kind.size() + 1));
}

int64_t wanted_replicas(const Json& expected, const ClusterFacts& cluster, const std::string& workload) {
  const int64_t before = json::integer(expected, {"readyPods", workload});
  const Json object = workload_object(cluster, workload);
  if (object.is_null() || json::find(object, "metadata").contains("deletionTimestamp"))
    return json::boolean(expected, {"mayBeDeleted", workload}) ? 0 : before;
  return std::min(before, json::integer(object, {"spec", "replicas"}, before));
}

std::string node_fault(const std::string& name, const Json& node) {
  if (!has_joined(node)) return "node " + name + " has not joined";
  if (!api::condition_is_true(node, "Ready")) return "node " + name + " is not Ready";
  const std::string network = health::pod_network_fault(node);
  return network.empty() ? "" : "node " + name + " has a fault in its " + network;
}

std::string waiting_reason(const Json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list))
      if (const Json& waiting = json::find(container, {"state", "waiting"}); waiting.contains("message"))
        return " (" + json::str(waiting, "reason") + ": " + json::str(waiting, "message") + ")";
  return "";
}

}  // namespace

Json expect_health(const ClusterFacts& cluster, const Conversion& conversion, const StoredObjects& kept) {
  Json expected = json::object_of("nodes", Json::array(), "readyPods", Json::object());
  for (const auto& [name, move] : conversion.nodes) expected["nodes"].push_back(name);
  for (const api::ObjectPtr& pod : cluster.objects(api::kPods)) {
    if (!kept.contains("/registry/pods/" + pod->key()) || !conversion.nodes.contains(api::node_of_pod(*pod)) ||
        !is_serving(pod->json()))
      continue;
    const std::string workload = workload_name(*pod);
    expected["readyPods"][workload] = json::integer(expected, {"readyPods", workload}) + 1;
    // Skerry itself might delete one that has an owner or comes from a manifest, and that must not pass.
    const Json object = workload_object(cluster, workload);
    expected["mayBeDeleted"][workload] = object.is_object() &&
                                         !json::find(object, "metadata").contains("ownerReferences") &&
                                         !json::find(object, {"metadata", "labels"}).contains(kAddonLabel);
  }
  return expected;
}

std::vector<api::Gvr> health_resources() {
  return {api::kNodes, api::kPods, api::kDeployments, api::kStatefulSets, api::kDaemonSets, api::kLeases};
}

HealthVerdict judge_health(const Json& expected, const ClusterFacts& cluster) {
  for (const api::Gvr& gvr : health_resources())
    if (!cluster.is_complete(gvr)) return {.fault = "Skerry's API does not answer"};
  const std::vector<std::string> nodes = json::strings(json::find(expected, "nodes"));
  for (const std::string& name : nodes)
    if (std::string fault = node_fault(name, cluster.find(api::kNodes, name)); !fault.empty()) return {.fault = fault};

  const Json& before = json::object_or_empty(json::find(expected, "readyPods"));
  HealthVerdict verdict;
  std::map<std::string, int64_t> ready;
  std::map<std::string, std::string> reasons;
  for (const api::ObjectPtr& object : cluster.objects(api::kPods)) {
    const std::string workload = workload_name(*object);
    // The status of a pod on another node is still the one from k3s.
    if (!before.contains(workload) || std::ranges::count(nodes, api::node_of_pod(*object)) == 0) continue;
    const Json pod = object->json();
    if (is_serving(pod)) ++ready[workload];
    else reasons[workload] = waiting_reason(pod);
    for (const Json& container : json::list_of(json::find(pod, "status"), "containerStatuses"))
      verdict.restarts += json::integer(container, "restartCount");
  }
  for (const auto& entry : before.items()) {
    const std::string& workload = entry.key();
    const int64_t wanted = wanted_replicas(expected, cluster, workload);
    if (ready[workload] >= wanted) continue;
    verdict.fault = workload + " has " + std::to_string(ready[workload]) + " of " + std::to_string(wanted) +
                    " ready pods" + reasons[workload];
    break;
  }
  return verdict;
}

std::string HeartbeatCheck::judge(const Json& expected, const ClusterFacts& cluster) {
  if (!cluster.is_complete(api::kLeases)) return "Skerry's API does not answer";
  std::string fault;
  for (const std::string& node : json::strings(json::find(expected, "nodes"))) {
    const std::string renewed = json::str(cluster.find(api::kLeases, "kube-node-lease/" + node), {"spec", "renewTime"});
    if (first_seen_.emplace(node, renewed).first->second == renewed)
      fault = "node " + node + " has sent no heartbeat yet";
  }
  return fault;
}

}  // namespace skerry::migrate

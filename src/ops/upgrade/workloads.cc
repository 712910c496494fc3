#include "ops/upgrade/workloads.h"

#include <algorithm>

#include "kube/api/pod.h"

namespace skerry::upgrade {
namespace {

// Empty if a drain does not move the pod.
std::string workload_of_pod(const api::Object& pod) {
  const api::OwnerReference* owner = pod.meta().controller();
  if (owner == nullptr || owner->kind == "DaemonSet" || owner->kind == "Node") return "";
  return owner->kind + " " + api::make_key(pod.meta().ns, owner->name);
}

Result<int64_t> count_lacking_pods(client::Client& client, const std::string& workload) {
  const std::string kind = workload.substr(0, workload.find(' ')), key = workload.substr(workload.find(' ') + 1);
  const auto [ns, name] = api::split_key(key);
  const api::List pods = TRY(client.list(api::kPods, ns));
  int64_t wanted = 0, ready = 0;
  for (const api::ObjectPtr& object : pods.items) {
    if (workload_of_pod(*object) != workload) continue;
    const Json pod = object->json();
    wanted += api::is_pod_active(pod);
    ready += api::is_pod_active(pod) && api::is_pod_ready(pod);
  }
  // For these kinds, a pod that could not be created counts too.
  if (kind == "ReplicaSet" || kind == "StatefulSet") {
    const auto owner = client.get(kind == "ReplicaSet" ? api::kReplicaSets : api::kStatefulSets, ns, name);
    if (owner) wanted = json::integer((*owner)->json(), {"spec", "replicas"});
    else if (!owner.error().is(Reason::kNotFound)) return owner.error();
  }
  return std::max<int64_t>(wanted - ready, 0);
}

}  // namespace

Result<Json> record_workloads(client::Client& client, const std::string& node, Json counts) {
  if (!counts.is_object()) counts = Json::object();
  api::Options on_node;
  on_node.field_selector = "spec.nodeName=" + node;
  const api::List pods = TRY(client.list(api::kPods, "", on_node));
  for (const api::ObjectPtr& object : pods.items) {
    const Json pod = object->json();
    const std::string workload = workload_of_pod(*object);
    const bool lasts = json::str(pod, {"spec", "restartPolicy"}) == "Always";
    if (lasts && api::is_pod_ready(pod) && !workload.empty() && !counts.contains(workload))
      counts[workload] = TRY(count_lacking_pods(client, workload));
  }
  return counts;
}

Result<std::string> find_worse_workload(client::Client& client, const Json& counts) {
  for (const auto& entry : json::object_or_empty(counts).items())
    if (TRY(count_lacking_pods(client, entry.key())) > json::integer(counts, entry.key())) return entry.key();
  return std::string();
}

}  // namespace skerry::upgrade

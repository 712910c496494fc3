#include "ops/upgrade/drain.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"

namespace skerry::upgrade {
namespace {

constexpr const char* kCordonedSuffix = " cordoned";

// Pods that no controller would create on another node stay, and restart after the boot.
bool needs_eviction(const Json& pod, WallTime since) {
  const Json& meta = json::find(pod, "metadata");
  // A pod that came despite the cordon would come again after each eviction.
  if (api::is_pod_terminal(pod) || parse_rfc3339(json::str(meta, "creationTimestamp")) > since) return false;
  for (const Json& owner : json::list_of(meta, "ownerReferences"))
    if (json::boolean(owner, "controller"))
      return json::str(owner, "kind") != "DaemonSet" && json::str(owner, "kind") != "Node";
  return false;
}

// Whether the affinities of the pod and of its volumes allow one of the nodes.
bool can_move(client::Client& client, const Json& pod, const std::vector<Json>& nodes) {
  std::vector<Json> selectors;
  for (const Json& entry : json::list_of(json::find(pod, "spec"), "volumes")) {
    const std::string name = json::str(entry, {"persistentVolumeClaim", "claimName"});
    if (name.empty()) continue;
    const auto claim = client.get(api::kPersistentVolumeClaims, json::str(pod, {"metadata", "namespace"}), name);
    const std::string volume_name = claim ? json::str((*claim)->json(), {"spec", "volumeName"}) : "";
    if (volume_name.empty()) continue;
    const auto object = client.get(api::kPersistentVolumes, "", volume_name);
    const Json volume = object ? (*object)->json() : Json();
    selectors.push_back(json::find(volume, {"spec", "nodeAffinity", "required"}));
  }
  return std::ranges::any_of(nodes, [&](const Json& node) {
    const auto allows = [&](const Json& selector) { return api::matches_node_selector(selector, node); };
    return api::pod_matches_node(pod, node) && std::ranges::all_of(selectors, allows);
  });
}

}  // namespace

DrainState drain_state_in(const Json& node) {
  const std::string text = json::str(node, {"metadata", "annotations", kOsDrainAnnotation});
  return {parse_rfc3339(text.substr(0, text.find(' '))), json::boolean(node, {"spec", "unschedulable"}),
          text.ends_with(kCordonedSuffix)};
}

void begin_drain(const DrainState& state, WallTime now, Json& patch) {
  patch["metadata"]["annotations"][kOsDrainAnnotation] =
      format_rfc3339(now) + (state.is_cordoned ? "" : kCordonedSuffix);
  patch["spec"]["unschedulable"] = true;
}

void end_drain(const DrainState& state, Json& patch) {
  patch["metadata"]["annotations"][kOsDrainAnnotation] = Json();
  if (state.owns_cordon) patch["spec"]["unschedulable"] = Json();
}

Result<std::string> evict_pods(client::Client& client, const std::string& node, WallTime since) {
  api::Options on_node;
  on_node.field_selector = "spec.nodeName=" + node;
  const api::List pods = TRY(client.list(api::kPods, "", on_node));
  const api::List nodes = TRY(client.list(api::kNodes));
  std::vector<Json> others;
  for (const api::ObjectPtr& other : nodes.items)
    if (other->meta().name != node) others.push_back(other->json());
  std::string refused, terminating;
  for (const api::ObjectPtr& pod : pods.items) {
    if (!needs_eviction(pod->json(), since)) continue;
    const api::Meta& meta = pod->meta();
    const std::string subject = "pod " + api::make_key(meta.ns, meta.name);
    // A pod that cannot move stays, so that the node checks it after the boot. Its budget must still allow that.
    const bool stays = !meta.deleting && !can_move(client, pod->json(), others);
    if (!stays) terminating = subject + " is terminating";
    if (meta.deleting) continue;
    Json eviction;
    eviction["apiVersion"] = "policy/v1";
    eviction["kind"] = "Eviction";
    eviction["metadata"]["name"] = meta.name;
    eviction["deleteOptions"]["preconditions"]["uid"] = meta.uid;
    if (stays) eviction["deleteOptions"]["dryRun"].push_back("All");
    const auto evicted = client.create_sub(api::kPods, meta.ns, meta.name, "eviction", std::move(eviction));
    if (!evicted && !evicted.error().is(Reason::kNotFound))
      refused = subject + ": " + evicted.error().message + " To reboot without a drain, set spec.drain to false";
  }
  return refused.empty() ? terminating : refused;
}

}  // namespace skerry::upgrade

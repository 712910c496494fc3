#include "ops/upgrade/drain.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kube/api/eviction.h"
#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"
#include "kube/api/selector.h"
#include "kube/api/toleration.h"

namespace skerry::upgrade {
namespace {

constexpr const char* kCordonedSuffix = " cordoned";
constexpr const char* kSkipDrainHint = " To reboot without a drain, set spec.drain to false";

// Empty if the pod has no controller.
std::string controller_kind_of(const Json& pod) {
  for (const Json& owner : json::list_of(json::find(pod, "metadata"), "ownerReferences"))
    if (json::boolean(owner, "controller")) return json::str(owner, "kind");
  return "";
}

// Whether one of the nodes accepts the pod, and the affinities of its volumes allow that node.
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
    return accepts_pod(node, pod) && std::ranges::all_of(selectors, allows);
  });
}

// Returns why the pods may not stop at the same time, or an empty string.
Result<std::string> check_budgets(client::Client& client, const std::vector<Json>& pods) {
  const api::List budgets = TRY(client.list(api::kPodDisruptionBudgets));
  for (const api::ObjectPtr& budget : budgets.items)
    if (!allows_disruption(budget->json(), pods))
      return "the disruption budget " + api::make_key(budget->meta().ns, budget->meta().name) +
             " does not allow stopping the pods that cannot move." + kSkipDrainHint;
  return std::string();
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

bool accepts_pod(const Json& node, const Json& pod) {
  return api::condition_is_true(node, "Ready") && !json::boolean(node, {"spec", "unschedulable"}) &&
         api::pod_matches_node(pod, node) &&
         api::untolerated_taint(json::find(node, {"spec", "taints"}), json::find(pod, {"spec", "tolerations"}),
                                {"NoSchedule", "NoExecute"}) == nullptr;
}

bool allows_disruption(const Json& budget, const std::vector<Json>& pods) {
  const auto selector = api::LabelSelector::from_json(json::find(budget, {"spec", "selector"}));
  const auto counts = [&](const Json& pod) {
    return selector && selector->matches_json(json::find(pod, {"metadata", "labels"})) && api::is_pod_ready(pod) &&
           json::str(pod, {"metadata", "namespace"}) == json::str(budget, {"metadata", "namespace"});
  };
  return std::ranges::count_if(pods, counts) <= json::integer(budget, {"status", "disruptionsAllowed"});
}

Result<std::string> evict_pods(client::Client& client, const std::string& node, WallTime since) {
  api::Options on_node;
  on_node.field_selector = "spec.nodeName=" + node;
  const api::List pods = TRY(client.list(api::kPods, "", on_node));
  const api::List nodes = TRY(client.list(api::kNodes));
  std::vector<Json> others, staying;
  for (const api::ObjectPtr& other : nodes.items)
    if (other->meta().name != node) others.push_back(other->json());
  std::string refused, terminating;
  for (const api::ObjectPtr& pod : pods.items) {
    const Json body = pod->json();
    const api::Meta& meta = pod->meta();
    const std::string kind = controller_kind_of(body);
    if (api::is_pod_terminal(body) || kind == "DaemonSet" || kind == "Node") continue;
    // A pod that came despite the cordon would come again after each eviction.
    const bool is_evictable =
        !kind.empty() && parse_rfc3339(json::str(body, {"metadata", "creationTimestamp"})) <= since;
    if (meta.deleting && !is_evictable) continue;
    const std::string subject = "pod " + api::make_key(meta.ns, meta.name);
    // A pod that cannot move stays, so that the node checks it after the boot. Its budget must still allow that.
    const bool stays = !meta.deleting && (!is_evictable || !can_move(client, body, others));
    if (stays) staying.push_back(body);
    else terminating = subject + " is terminating";
    if (meta.deleting) continue;
    Json eviction = api::eviction_of(meta);
    if (stays) eviction["deleteOptions"]["dryRun"].push_back("All");
    const auto evicted = client.create_sub(api::kPods, meta.ns, meta.name, "eviction", std::move(eviction));
    if (!evicted && !evicted.error().is(Reason::kNotFound))
      refused = subject + ": " + evicted.error().message + kSkipDrainHint;
  }
  if (!refused.empty()) return refused;
  if (!terminating.empty()) return terminating;
  // A dry run takes nothing from a budget, so it has checked each pod alone.
  return check_budgets(client, staying);
}

}  // namespace skerry::upgrade

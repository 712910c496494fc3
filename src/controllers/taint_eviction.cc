#include "controllers/taint_eviction.h"

#include <algorithm>

#include "api/node_affinity.h"
#include "api/pod.h"
#include "api/storage.h"
#include "controllers/indexes.h"
#include "controllers/object_util.h"

namespace skerry::controllers {
namespace {

constexpr milliseconds kLookForNodes{30000};  // how often, for pods that only a lost node can run

// What is gone, or has changed meanwhile, is looked at again by itself.
Status unless_it_changed(const Result<api::ObjectPtr>& patched) {
  if (patched || patched.error().is(Reason::kNotFound) || patched.error().is(Reason::kConflict)) return {};
  return patched.error();
}

// Those of the nodes that reach all PersistentVolumes of the pod.
std::vector<NodeSummary> reaching_volumes(const api::Object& pod, const client::Cache& volumes,
                                          std::vector<NodeSummary> nodes) {
  for (const auto& claim : api::storage::claims_of_pod(pod)) {
    if (claim.ephemeral) continue;  // its successor gets a new one
    for (const auto& object : volumes.by_index(api::storage::kByClaim, api::make_key(pod.meta().ns, claim.name)))
      if (const api::storage::Volume volume(object); volume.phase == "Bound")
        std::erase_if(nodes, [&](auto& node) { return !api::matches_node_selector(volume.nodes, *node); });
  }
  return nodes;
}

}  // namespace

TaintEviction::TaintEviction(Context& context, NodeMonitor& monitor)
    : Part(context, "taint-eviction-controller"),
      monitor_(monitor),
      node_events_(context.client, context.executor, "node-controller"),
      taint_events_(context.client, context.executor, "taint-eviction-controller") {
  monitor.on_change([this](const std::string& node) { queue_.enqueue(node); });
  index_pods_by_node(cache(api::kPods));
  cache(api::kPersistentVolumes).add_index(api::storage::kByClaim, api::storage::claim_of_volume);
  cache(api::kPods).add_handler([this](auto&, auto& after) {
    if (after && !after->meta().deleting) on_pod(after);
  });
}

void TaintEviction::on_pod(const api::ObjectPtr& pod) {
  const std::string node = api::node_of_pod(*pod);
  std::lock_guard l(mutex_);
  if (tainted_.contains(node)) queue_.enqueue(node);
}

Result<Outcome> TaintEviction::reconcile(const Key& name) {
  const NodeSummary node = monitor_.summary(name);
  if (!node) {
    seen_.erase(name);
    std::lock_guard l(mutex_);
    tainted_.erase(name);
    return Outcome{};
  }
  Seen& seen = seen_[name];
  const std::string ready = node_ready(*node);
  if (ready == "True") seen.pods_to_mark = false;
  else if (ready != seen.ready && (ready == "Unknown" || seen.ready == "True")) seen.pods_to_mark = true;
  seen.ready = ready;
  if (seen.pods_to_mark && is_lost(name)) {
    TRY(mark_pods_not_ready(name));
    seen.pods_to_mark = false;
  }
  return Outcome{TRY(evict(name, seen))};
}

bool TaintEviction::is_lost(const std::string& name) const {
  const NodeSummary node = monitor_.summary(name);
  return node && (node_ready(*node) == "False" || monitor_.outlook(name).verdict == NodeHeartbeats::Verdict::kSilent);
}

Json TaintEviction::taints_now(const std::string& name) const {
  const NodeSummary node = monitor_.summary(name);
  return node ? evicting_taints(*node, monitor_.outlook(name)) : Json::array();
}

Status TaintEviction::mark_pods_not_ready(const std::string& node) {
  for (auto& pod : pods_of_node(cache(api::kPods), node)) {
    if (!is_lost(node)) return {};
    if (!api::is_pod_ready(pod->json())) continue;
    Json condition = {{"type", "Ready"}, {"status", "False"}, {"lastTransitionTime", now_text()}};
    Json patch = {{"metadata", {{"uid", pod->meta().uid}}}, {"status", {{"conditions", Json::array({condition})}}}};
    auto patched = client().patch(api::kPods, pod->meta().ns, pod->meta().name, api::PatchType::kStrategic,
                                  std::move(patch), "status");
    TRY(unless_it_changed(patched));
    if (patched)
      node_events_.record(client::reference_to(api::kPods, "Pod", *pod), "Warning", "NodeNotReady",
                          "Node is not ready");
  }
  return {};
}

Result<milliseconds> TaintEviction::evict(const std::string& node, Seen& seen) {
  const Json taints = taints_now(node);
  {
    std::lock_guard l(mutex_);  // before the pods are listed, so that none slips through
    if (taints.empty()) tainted_.erase(node);
    else tainted_.insert(node);
  }
  milliseconds next{0};
  auto look_again = [&](milliseconds after) { next = next.count() == 0 ? after : std::min(next, after); };
  std::map<std::string, MonoTime> tolerating;
  std::vector<api::ObjectPtr> due;
  if (!taints.empty()) {
    const MonoTime now = clock().mono();
    const Json others = taints_of_others(taints);
    std::vector<NodeSummary> nodes;
    for (auto& pod : pods_of_node(cache(api::kPods), node)) {
      if (pod->meta().deleting) continue;
      const Json value = pod->json();
      const auto patience = tolerated_for(taints, value);
      if (!patience) continue;
      auto known = seen.tolerating.find(pod->meta().uid);
      const MonoTime since = known == seen.tolerating.end() ? now : known->second;
      tolerating[pod->meta().uid] = since;
      if (const auto left = std::chrono::ceil<milliseconds>(since + *patience - now); left.count() > 0) {
        look_again(left);
        continue;
      }
      const auto patience_with_others = tolerated_for(others, value);
      const bool wherever = patience_with_others && since + *patience_with_others <= now;
      if (!wherever && nodes.empty()) nodes = monitor_.summaries();
      if (wherever || could_run_elsewhere(value, node, reaching_volumes(*pod, cache(api::kPersistentVolumes), nodes)))
        due.push_back(pod);
      else look_again(kLookForNodes);
    }
  }
  seen.tolerating = std::move(tolerating);
  for (auto& pod : due) {
    if (taints_now(node) != taints) break;  // and so the node is in the queue again
    TRY(evict_pod(*pod));
  }
  return next;
}

Status TaintEviction::evict_pod(const api::Object& pod) {
  const api::Meta& meta = pod.meta();
  taint_events_.record(client::reference_to(api::kPods, "Pod", pod), "Normal", "TaintManagerEviction",
                       "Marking for deletion Pod " + meta.ns + "/" + meta.name);
  Json condition = {{"type", "DisruptionTarget"},
                    {"status", "True"},
                    {"reason", "DeletionByTaintManager"},
                    {"message", "Taint manager: deleting due to NoExecute taint"},
                    {"lastTransitionTime", now_text()}};
  Json patch = {{"metadata", {{"uid", meta.uid}}}, {"status", {{"conditions", Json::array({condition})}}}};
  TRY(unless_it_changed(
      client().patch(api::kPods, meta.ns, meta.name, api::PatchType::kStrategic, std::move(patch), "status")));
  api::Options options;
  options.precondition_uid = meta.uid;
  return ignore_not_found(client().remove(api::kPods, meta.ns, meta.name, std::move(options)));
}

}  // namespace skerry::controllers

#include "control/controllers/taint_eviction.h"

#include <algorithm>

#include "control/controllers/fencing.h"
#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "kube/api/autonomy.h"
#include "kube/api/node_affinity.h"
#include "kube/api/pod.h"
#include "kube/api/pod_view.h"
#include "kube/api/storage.h"

namespace skerry::controllers {
namespace {

constexpr milliseconds kLookForNodes{30000};  // how often, for pods that only a lost node can run

constexpr milliseconds kMarkAgain{30000};  // where a node that is not heard has taken a mark away

milliseconds sooner(milliseconds a, milliseconds b) { return a.count() == 0 || (b.count() != 0 && b < a) ? b : a; }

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
    if (after) on_pod(after);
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
  const milliseconds next = TRY(mark_and_take(name, seen));
  if (seen.pods_to_mark && is_lost(name)) {
    TRY(mark_pods_not_ready(name, seen));
    seen.pods_to_mark = false;
  }
  return Outcome{sooner(next, TRY(evict(name, seen)))};
}

bool TaintEviction::is_lost(const std::string& name) const {
  const NodeSummary node = monitor_.summary(name);
  return node && (node_ready(*node) == "False" || monitor_.outlook(name).verdict == NodeHeartbeats::Verdict::kSilent);
}

Json TaintEviction::taints_now(const std::string& name) const {
  const NodeSummary node = monitor_.summary(name);
  return node ? evicting_taints(*node, monitor_.outlook(name)) : Json::array();
}

Status TaintEviction::mark_pods_not_ready(const std::string& node, const Seen& seen) {
  for (auto& pod : pods_of_node(cache(api::kPods), node)) {
    if (!is_lost(node)) return {};
    if (seen.marked.contains(pod->meta().uid) || !api::is_pod_ready(api::corev1::Pod(*pod))) continue;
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

Result<milliseconds> TaintEviction::mark_and_take(const std::string& name, Seen& seen) {
  const auto is_silent = [&] { return monitor_.outlook(name).verdict == NodeHeartbeats::Verdict::kSilent; };
  const NodeSummary node = monitor_.summary(name);
  milliseconds next{0};
  if (!node || !is_silent()) {
    seen.marked.clear();
    return next;
  }
  for (auto& pod : pods_of_node(cache(api::kPods), name)) {
    if (!is_silent()) break;
    if (!api::may_speak_of_autonomy(*pod) && api::autonomy_text(*node).empty()) continue;
    const api::Meta& meta = pod->meta();
    const Json value = pod->json();
    const auto autonomy = api::autonomy_of(value, *node);
    // take_from_node() may have been interrupted after it had failed the pod.
    const bool awaits_removal =
        api::is_marked_disconnected(value) && json::integer(value, {"metadata", "deletionGracePeriodSeconds"}) > 0;
    if (!autonomy || (api::is_pod_terminal(value) && !awaits_removal)) continue;
    const auto [since, is_new] = seen.marked.try_emplace(meta.uid, clock().mono());
    const auto marked_for = std::chrono::floor<milliseconds>(clock().mono() - since->second);
    if (!api::is_marked_disconnected(value)) {
      next = sooner(next, kMarkAgain);
      if (!is_new && marked_for < kMarkAgain) continue;  // or the cache does not show it yet
      const Status marked = mark_disconnected(*pod, value);
      since->second = clock().mono();
      if (marked) continue;
      seen.marked.erase(since);
      return marked.error();
    }
    const auto stopped = meta.deleting && autonomy->time ? stopped_after(value) : std::nullopt;
    if (stopped && marked_for < *stopped) next = sooner(next, *stopped - marked_for);
    if (!stopped || marked_for < *stopped) continue;
    TRY(ignore_not_found(take_from_node(client(), cache(api::kPersistentVolumes), pod, now_text())));
    taint_events_.record(client::reference_to(api::kPods, "Pod", *pod), "Normal", "TakenFromNode",
                         "Node " + name + " has stopped it by now, as it promised: its name and volumes are free");
  }
  return next;
}

Status TaintEviction::mark_disconnected(const api::Object& pod, const Json& value) {
  const std::string message = "The pod's node is unreachable. The pod may be running there (" +
                              std::string(api::kAutonomy) + "); its status is the last one reported.";
  Json condition, patch;
  condition["type"] = "Ready";
  condition["status"] = "False";
  condition["reason"] = api::kNodeDisconnected;
  condition["message"] = message;
  if (api::is_pod_ready(value)) condition["lastTransitionTime"] = now_text();
  patch["metadata"]["uid"] = pod.meta().uid;
  patch["status"]["conditions"].push_back(std::move(condition));
  auto patched = client().patch(api::kPods, pod.meta().ns, pod.meta().name, api::PatchType::kStrategic,
                                std::move(patch), "status");
  if (patched)
    node_events_.record(client::reference_to(api::kPods, "Pod", pod), "Warning", api::kNodeDisconnected, message);
  return unless_it_changed(patched);
}

Result<milliseconds> TaintEviction::evict(const std::string& node, Seen& seen) {
  const Json taints = taints_now(node);
  const NodeSummary self = monitor_.summary(node);
  // A long silence does not count against a node that is back and not ready yet.
  if (std::exchange(seen.unreachable, has_unreachable_taint(taints)) && !seen.unreachable && seen.autonomous)
    seen.tolerating.clear();
  seen.autonomous = !seen.marked.empty() || (seen.autonomous && seen.unreachable);
  {
    std::lock_guard l(mutex_);  // before the pods are listed, so that none slips through
    if (taints.empty() && seen.marked.empty()) tainted_.erase(node);
    else tainted_.insert(node);
  }
  milliseconds next{0};
  auto look_again = [&](milliseconds after) { next = sooner(next, after); };
  std::map<std::string, MonoTime> tolerating;
  std::vector<api::ObjectPtr> due;
  if (self && !taints.empty()) {
    const MonoTime now = clock().mono();
    const Json others = taints_of_others(taints);
    std::vector<NodeSummary> nodes;
    for (auto& pod : pods_of_node(cache(api::kPods), node)) {
      if (pod->meta().deleting) continue;
      const Json value = pod->json();
      const auto patience = stays_for(taints, value, *self);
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

#include "control/controllers/daemon_controller.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/revisions.h"
#include "control/controllers/runtime_classes.h"

namespace skerry::controllers {
namespace {

constexpr size_t kMostAtOnce = 250;

}  // namespace

DaemonController::DaemonController(Context& context, NodeMonitor& monitor)
    : Part(context, "daemonset-controller", 2),
      events_(context.client, context.executor, "daemonset-controller"),
      ahead_(context, api::kDaemonSets, "DaemonSet", events_, queue_),
      monitor_(monitor),
      pods_(context, {.gvr = api::kDaemonSets, .kind = "DaemonSet"}, events_, queue_) {
  retry_when_runtime_class_appears(context.caches, api::kDaemonSets, queue_);
  enqueue_all_of(api::kDaemonSets);
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    for (auto& key : pods_.concerned(before, after)) queue_.enqueue(key);
  });
  cache(api::kControllerRevisions).add_handler([this](auto& before, auto& after) {
    const api::Meta& meta = (after ? after : before)->meta();
    if (auto* owner = meta.controller(); owner && owner->kind == "DaemonSet")
      queue_.enqueue(api::make_key(meta.ns, owner->name));
  });
  monitor.on_change([this](const std::string& node) { on_node(node); });
}

void DaemonController::on_node(const std::string& name) {
  const NodeSummary node = monitor_.summary(name);
  std::string decides;
  if (node)
    decides = json::dump(json::find(*node, {"metadata", "labels"})) + json::dump(json::find(*node, {"spec", "taints"}));
  {
    std::lock_guard l(mutex_);
    auto known = nodes_.find(name);
    if (known != nodes_.end() ? known->second == decides : !node) return;  // a heartbeat
    if (node) nodes_[name] = std::move(decides);
    else nodes_.erase(known);
  }
  for (auto& daemon_set : cache(api::kDaemonSets).all()) queue_.enqueue(daemon_set->key());
}

Result<Outcome> DaemonController::reconcile(const Key& key) {
  const api::ObjectPtr object = cache(api::kDaemonSets).get(key);
  if (!object) {
    pods_.forget(key);
    std::lock_guard l(mutex_);
    failures_.erase(key);
    return Outcome{};
  }
  if (object->meta().deleting) return Outcome{};
  const Json value = object->json();
  const api::LabelSelector selector = selector_of(value);
  if (json::object_or_empty(json::find(value, {"spec", "selector"})).empty()) {
    events_.record(client::reference_to(api::kDaemonSets, "DaemonSet", *object), "Warning", "SelectingAll",
                   "This daemon set is selecting all pods. A non-empty selector is required.");
    return Outcome{};
  }
  const History history = TRY(keep_history(client(), {api::kDaemonSets, "DaemonSet", *object, selector},
                                           cache(api::kControllerRevisions).in_namespace(object->meta().ns)));
  const auto found = TRY(pods_.find(*object, selector));
  const int64_t min_ready = json::integer(value, {"spec", "minReadySeconds"});
  milliseconds again{0};
  auto look_again = [&](milliseconds after) {
    if (after.count() > 0) again = again.count() == 0 ? after : std::min(again, after);
  };
  std::vector<DaemonPod> pods;
  std::vector<api::ObjectPtr> old_pods;
  std::set<std::string> in_use;
  for (auto& pod : found.pods) {
    const api::corev1::Pod p(*pod);
    in_use.insert(p.metadata().labels()[kRevisionHash]);
    DaemonPod d = daemon_pod(p, min_ready, min_ready > 0 ? pods_.now_beside_ready(key, p) : now_s(), history.present);
    look_again(seconds(d.available_in_s));
    if (d.failed) {
      const milliseconds left = time_to_wait(*object, d.node);
      d.has_to_wait = left.count() > 0;
      look_again(left);
    }
    if (!d.present) old_pods.push_back(pod);
    pods.push_back(std::move(d));
  }
  const auto nodes = daemon_nodes(value, monitor_.summaries(), std::move(pods));
  FetchAhead::Step ahead;
  if (FetchAhead::concerns(value)) {
    const auto waits = [](const DaemonNode& node) { return node.wants && (node.pods.empty() || !node.pods[0].bound); };
    ahead = TRY(ahead_.step(*object, value, old_pods, old_pods.empty() && std::ranges::none_of(nodes, waits)));
    look_again(ahead.hold);
  }
  Status done;
  if (found.current) {
    done = carry_out(*object, value, history.now.hash,
                     plan_daemons(ahead.hold.count() > 0 ? without_roll_out(value) : value, nodes));
    if (done) done = trim_revisions(client(), value, history, in_use);
  }
  Json status = daemon_status(value, nodes);
  ahead.show_in(status, now_text());
  if (found.current) status["observedGeneration"] = object->meta().generation;
  TRY(write_status(client(), api::kDaemonSets, value, std::move(status),
                   {"currentNumberScheduled", "numberMisscheduled", "desiredNumberScheduled", "numberReady"}));
  if (!done) return done.error();
  return Outcome{again};
}

milliseconds DaemonController::time_to_wait(const api::Object& owner, const std::string& node) {
  std::lock_guard l(mutex_);
  Failures& failures = failures_[owner.key()];
  if (failures.generation != owner.meta().generation) failures = {.generation = owner.meta().generation};
  return failures.nodes.left(node, clock().mono());
}

void DaemonController::note_failure(const Key& owner, const std::string& node) {
  std::lock_guard l(mutex_);
  failures_[owner].nodes.next(node, clock().mono());
}

Status DaemonController::carry_out(const api::Object& owner, const Json& daemon_set, const std::string& hash,
                                   const DaemonPlan& plan) {
  const auto about = client::reference_to(api::kDaemonSets, "DaemonSet", owner);
  const auto made = pods_.create(owner, std::min(plan.create.size(), kMostAtOnce),
                                 [&](size_t i) { return NewPod{daemon_template(daemon_set, plan.create[i], hash)}; });
  std::vector<OwnedPods::Name> gone;
  for (size_t i = 0; i < std::min(plan.remove.size(), kMostAtOnce); ++i) {
    const DaemonPod& pod = plan.remove[i];
    const std::string where =
        " daemon pod " + owner.meta().ns + "/" + pod.name + " on node " + pod.node + ", will try to ";
    if (pod.failed) {
      note_failure(owner.key(), pod.node);
      events_.record(about, "Warning", "FailedDaemonPod", "Found failed" + where + "kill it");
    } else if (pod.succeeded) {
      events_.record(about, "Normal", "SucceededDaemonPod", "Found succeeded" + where + "delete it");
    }
    gone.push_back({pod.name, pod.uid});
  }
  Status removed = pods_.remove(owner, gone);
  return made.status ? removed : made.status;
}

}  // namespace skerry::controllers

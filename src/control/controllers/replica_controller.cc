#include "control/controllers/replica_controller.h"

#include <algorithm>
#include <cstdlib>

#include "control/controllers/object_util.h"
#include "control/controllers/runtime_classes.h"
#include "kube/api/pod.h"
#include "kube/api/pod_view.h"

namespace skerry::controllers {
namespace {

constexpr int64_t kBurst = 500;

api::LabelSelector selector_of(const ReplicaKind& kind, const Json& object) {
  const Json& selector = json::find(object, {"spec", "selector"});
  return kind.map_selector ? api::LabelSelector::from_map(selector) : selector_or_none(selector);
}

// Such as its binding, or the first reports of its node.
bool changes_no_count(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  if (!before || !after) return false;
  const api::Meta &was = before->meta(), &is = after->meta();
  return was.uid == is.uid && was.labels == is.labels && !is.deleting && was.controller() && is.controller() &&
         was.controller()->uid == is.controller()->uid && api::phase_of_pod(*before) == api::phase_of_pod(*after) &&
         !says_ready(*before) && !says_ready(*after);
}

}  // namespace

ReplicaKind replica_set_kind() { return {api::kReplicaSets, "ReplicaSet", "replicaset-controller", false}; }
ReplicaKind replication_controller_kind() {
  return {api::kReplicationControllers, "ReplicationController", "replication-controller", true};
}

ReplicaController::ReplicaController(Context& context, ReplicaKind kind)
    : Part(context, kind.component, 4),
      kind_(std::move(kind)),
      events_(context.client, context.executor, kind_.component),
      pods_(context, {kind_.gvr, kind_.kind, [this](const Json& object) { return selector_of(kind_, object); }},
            events_, queue_) {
  retry_when_runtime_class_appears(context.caches, kind_.gvr, queue_);
  enqueue_all_of(kind_.gvr);
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    const auto keys = pods_.concerned(before, after);
    if (keys.empty() || changes_no_count(before, after)) return;
    for (auto& key : keys) queue_.enqueue(key);
  });
}

Result<Outcome> ReplicaController::reconcile(const Key& key) {
  api::ObjectPtr object = cache(kind_.gvr).get(key);
  if (!object) {
    pods_.forget(key);
    return Outcome{};
  }
  Json value = object->json();
  const auto found = TRY(pods_.find(*object, selector_of(kind_, value)));
  const int64_t min_ready = json::integer(value, {"spec", "minReadySeconds"});
  const Json& template_labels = json::find(value, {"spec", "template", "metadata", "labels"});
  const int64_t wanted = json::integer(value, {"spec", "replicas"}, 1);
  // Pods are read in full only to choose among them, or to learn since when they are ready.
  const bool only_counts = min_ready <= 0 && std::ssize(found.pods) <= wanted;
  std::vector<PodFacts> active;
  for (auto& pod : found.pods) {
    if (only_counts) {
      if (auto facts = facts_to_count(*pod, template_labels)) active.push_back(std::move(*facts));
      continue;
    }
    const api::corev1::Pod p(*pod);
    if (api::is_pod_terminal(p) || pod->meta().deleting) continue;
    active.push_back(pod_facts(p, min_ready, min_ready > 0 ? pods_.now_beside_ready(key, p) : 0, template_labels));
  }
  Status managed;
  if (found.current && !object->meta().deleting) managed = manage(*object, value, active, wanted);
  const ReplicaCounts counts = count_replicas(active);
  TRY(report(std::move(value), counts, managed, wanted - counts.replicas));
  if (!managed) return managed.error();
  return Outcome{seconds(counts.next_available_s)};
}

Status ReplicaController::manage(const api::Object& owner, const Json& object, const std::vector<PodFacts>& active,
                                 int64_t wanted) {
  const int64_t have = static_cast<int64_t>(active.size());
  const auto at_once = static_cast<size_t>(std::min(std::abs(have - wanted), kBurst));
  if (have < wanted)
    return pods_.create(owner, at_once,
                        [&](size_t) {
                          return NewPod{json::find(object, {"spec", "template"})};
                        })
        .status;
  std::vector<OwnedPods::Name> gone;
  for (auto& pod : choose_deletions(active, at_once)) gone.push_back({pod.name, pod.uid});
  return pods_.remove(owner, gone);
}

Status ReplicaController::report(Json object, const ReplicaCounts& n, const Status& managed, int64_t missing) {
  Json status = {{"replicas", n.replicas},
                 {"observedGeneration", json::integer(object, {"metadata", "generation"})},
                 {"fullyLabeledReplicas", n.fully_labeled},
                 {"readyReplicas", n.ready},
                 {"availableReplicas", n.available},
                 {"conditions", json::array_or_empty(json::find(object, {"status", "conditions"}))}};
  if (managed) {
    remove_condition(status["conditions"], "ReplicaFailure");
  } else if (api::find_condition(object, "ReplicaFailure").is_null()) {
    // Only the first failure is told: each names another pod, and a status that changes calls for the next try at once.
    set_condition(status["conditions"], "ReplicaFailure", "True", missing > 0 ? "FailedCreate" : "FailedDelete",
                  managed.error().message, now_text());
  }
  return write_status(client(), kind_.gvr, std::move(object), std::move(status), {"replicas"});
}

}  // namespace skerry::controllers

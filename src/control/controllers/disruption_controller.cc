#include "control/controllers/disruption_controller.h"

#include <map>

#include "control/controllers/disruption_plan.h"
#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "kube/api/corev1.h"
#include "kube/api/selector.h"

namespace skerry::controllers {
namespace {

constexpr std::string_view kPodKey = "pod:";

api::LabelSelector budget_selector(const Json& budget) {
  auto selector = api::LabelSelector::from_json(json::find(budget, {"spec", "selector"}));
  return selector ? std::move(*selector) : api::LabelSelector::from_map({});
}

}  // namespace

DisruptionController::DisruptionController(Context& context)
    : Part(context, "disruption"),
      events_(context.client, context.executor, "controllermanager"),
      selectors_(budget_selector) {
  index_by_label(cache(api::kPods));
  cache(api::kPodDisruptionBudgets).add_handler([this](auto& before, auto& after) {
    selectors_.on_object(before, after);
    queue_.enqueue((after ? after : before)->key());
  });
  cache(api::kPods).add_handler([this](auto& before, auto& after) { on_pod(before, after); });
}

void DisruptionController::on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  for (auto& budget : selectors_.matching(before, after)) queue_.enqueue(budget);
  if (after && api::condition_in(api::corev1::Pod(*after), "DisruptionTarget"))
    queue_.enqueue(std::string(kPodKey) + after->key());
}

Result<Outcome> DisruptionController::reconcile(const Key& key) {
  if (key.starts_with(kPodKey)) return reconcile_pod(key.substr(kPodKey.size()));
  // The server's own, not the cache's: an eviction may have charged it a moment ago.
  auto [ns, name] = api::split_key(key);
  auto object = client().get(api::kPodDisruptionBudgets, ns, name);
  if (!object) {
    if (!object.error().is(Reason::kNotFound)) return object.error();
    granted_.erase(key);
    return Outcome{};
  }
  const Json budget = (*object)->json();
  const auto about = client::reference_to(api::kPodDisruptionBudgets, "PodDisruptionBudget", **object);
  const auto selector = budget_selector(budget);
  const std::vector<api::ObjectPtr> found = selectors_.selected(cache(api::kPods), key, selector);
  std::vector<Json> pods;
  for (auto& pod : found) pods.push_back(pod->json());
  if (pods.empty()) events_.record(about, "Normal", "NoPods", "No matching pods found");

  Result<int64_t> scale = needs_scale(budget) ? scale_of(found) : Result<int64_t>(0);
  const Json& granted = json::find(budget, {"status", "disruptedPods"});
  if (json::object_or_empty(granted).empty()) granted_.erase(key);
  else granted_[key].retain([&](auto& pod) { return granted.contains(pod); });
  const auto now_beside = [&](auto& pod, auto& since) { return granted_[key].now_beside(pod, since, clock()); };
  auto plan =
      scale ? plan_disruptions(budget, pods, *scale, now_beside, now_text()) : Result<DisruptionPlan>(scale.error());
  if (!plan) {
    events_.record(about, "Warning", "CalculateExpectedPodCountFailed",
                   "Failed to calculate the number of expected pods: " + plan.error().message);
    TRY(write(budget, unknown_disruptions(budget, plan.error().message, now_text())));
    return Outcome{};
  }
  for (const auto& stayed : plan->not_deleted)
    if (auto pod = cache(api::kPods).get(api::make_key(ns, stayed)))
      events_.record(client::reference_to(api::kPods, "Pod", *pod), "Warning", "NotDeleted",
                     "Pod was expected by PDB " + key + " to be deleted but it wasn't");
  TRY(write(budget, std::move(plan->status)));
  return Outcome{seconds(plan->recheck_s)};
}

Status DisruptionController::write(Json budget, Json status) {
  if (json::find(budget, "status") == status) return {};
  const std::string ns = json::str(budget, {"metadata", "namespace"});
  budget["status"] = std::move(status);
  auto written = client().update_status(api::kPodDisruptionBudgets, ns, std::move(budget));  // with its revision
  if (!written && !written.error().is(Reason::kNotFound)) return written.error();
  return {};
}

Result<int64_t> DisruptionController::scale_of(const std::vector<api::ObjectPtr>& pods) {
  std::map<std::string, int64_t> by_owner, by_scaled;  // uid of the pods' owner, and of who has the scale
  for (auto& pod : pods) {
    const api::OwnerReference* owner = pod->meta().controller();
    if (owner == nullptr || by_owner.contains(owner->uid)) continue;
    const Scale scale = TRY(scale_of(*pod));
    by_owner[owner->uid] = by_scaled[scale.uid] = scale.replicas;
  }
  int64_t sum = 0;
  for (auto& [uid, replicas] : by_scaled) sum += replicas;
  return sum;
}

Result<DisruptionController::Scale> DisruptionController::scale_of(const api::Object& pod) {
  const std::string& ns = pod.meta().ns;
  api::ObjectPtr holder = TRY(owner_with_scale(ns, *pod.meta().controller()));
  if (!holder) return Error(Reason::kNotFound, "found no controllers for pod \"" + pod.meta().name + "\"");
  // A ReplicaSet has the scale of its Deployment: during a rollout there are several.
  const api::OwnerReference* above = holder->meta().controller();
  if (above != nullptr && (above->kind == "Deployment" || above->kind == "Rollout"))
    if (api::ObjectPtr deployment = TRY(owner_with_scale(ns, *above))) holder = deployment;
  return Scale{holder->meta().uid, json::integer(holder->json(), {"spec", "replicas"}, 1)};
}

// Null if it is gone.
Result<api::ObjectPtr> DisruptionController::owner_with_scale(const std::string& ns, const api::OwnerReference& owner) {
  api::ResourcePtr row = context_.catalog.find_kind(owner.api_version, owner.kind);
  if (!row) return api::ObjectPtr();
  if (!row->subresource("scale"))
    return Error(Reason::kBadRequest, row->group_resource() + " does not implement the scale subresource");
  auto found = client().get(row->gvr(), ns, owner.name);
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  return found && (*found)->meta().uid == owner.uid ? *found : api::ObjectPtr();
}

// An eviction marks its pod and then deletes it; where that failed, the mark goes.
Result<Outcome> DisruptionController::reconcile_pod(const Key& key) {
  api::ObjectPtr object = cache(api::kPods).get(key);
  Json pod = object ? object->json() : Json();
  const int64_t left = object ? disruption_target_stale_in_s(
                                    pod, [&](auto&, auto& since) { return marked_.now_beside(key, since, clock()); })
                              : -1;
  if (left > 0) return Outcome{seconds(left)};
  if (left < 0) {
    marked_.forget(key);
    return Outcome{};
  }
  for (Json& c : pod["status"]["conditions"]) {
    if (json::str(c, "type") != "DisruptionTarget") continue;
    c["status"] = "False";
    c["lastTransitionTime"] = now_text();
    c.erase("reason");
    c.erase("message");
  }
  auto written = client().update_status(api::kPods, object->meta().ns, std::move(pod));
  if (!written && !written.error().is(Reason::kNotFound)) return written.error();
  return Outcome{};
}

}  // namespace skerry::controllers

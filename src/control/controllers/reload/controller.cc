#include "control/controllers/reload/controller.h"

#include <algorithm>
#include <set>

#include "control/controllers/object_util.h"
#include "kube/api/reload_state.h"
#include "kube/api/view.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// Reloader's own, so that rules which ignore it as drift keep working.
constexpr char kLastReloadedFrom[] = "reloader.stakater.com/last-reloaded-from";

// Only the image is common to Reloader's charts and plain manifests.
bool runs_reloader(const api::Object& deployment) {
  if (deployment.bytes()->find("reloader") == std::string::npos) return false;
  const Json value = deployment.json();
  return std::ranges::any_of(json::list_of(json::find(value, {"spec", "template", "spec"}), "containers"),
                             [](const Json& container) {
                               std::string image = json::str(container, "image");
                               image.resize(std::min(image.size(), image.find('@')));
                               image.erase(0, image.rfind('/') + 1);
                               return image.substr(0, image.find(':')) == "reloader";
                             });
}

std::string reload_cause(const ReloadPlan& plan, const std::string& ns, int64_t now_s) {
  const auto [type, name] = api::split_key(plan.changed.front());
  return json::dump(json::object_of("type", type == "secret" ? "SECRET" : "CONFIGMAP", "name", name, "namespace", ns,
                                    "hash", json::str(plan.state, plan.changed.front()), "observedAt", now_s));
}

}  // namespace

ReloadController::ReloadController(Context& context, bool enabled)
    : Part(context, "reloader"), enabled_(enabled), events_(context.client, context.executor, "reloader") {
  using Seen = const api::ObjectPtr&;
  for (const api::Gvr* gvr : {&api::kDeployments, &api::kStatefulSets, &api::kDaemonSets})
    cache(*gvr).add_handler([this, gvr](Seen before, Seen after) { on_workload(*gvr, before, after); });
  cache(api::kConfigMaps).add_handler([this](Seen before, Seen after) {
    on_config(ConfigKind::kConfigMap, (after ? after : before)->meta());
  });
  cache(api::kSecrets).add_handler([this](Seen before, Seen after) {
    on_config(ConfigKind::kSecret, (after ? after : before)->meta());
  });
}

void ReloadController::on_workload(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after) {
  // A Deployment's generation also counts changes of its annotations.
  const bool has_same_spec = before && after && before->meta().uid == after->meta().uid &&
                             before->meta().generation == after->meta().generation;
  if (gvr == api::kDeployments) {
    if (has_same_spec) return;
    note_reloader((after ? after : before)->key(), after && runs_reloader(*after));
  }
  const Key key = (after ? after : before)->key() + ":" + gvr.resource;
  if (!(after && ReloadRules::may_apply_to(*after)) && !rules_.lock()->contains(key)) return;
  if (!has_same_spec || api::annotations_in(*before).to_json() != api::annotations_in(*after).to_json())
    queue_.enqueue(key);
}

void ReloadController::note_reloader(const Key& deployment, bool runs) {
  const bool has_changed =
      runs ? reloaders_.lock()->insert(deployment).second : reloaders_.lock()->erase(deployment) > 0;
  if (!has_changed) return;
  auto all = rules_.lock();
  for (const auto& entry : *all) queue_.enqueue(entry.first);
}

void ReloadController::on_config(ConfigKind kind, const api::Meta& config) {
  auto all = rules_.lock();
  if (all->empty()) return;
  const std::string prefix = config.ns + "/";
  for (auto it = all->lower_bound(prefix); it != all->end() && it->first.starts_with(prefix); ++it)
    if (it->second->may_select(kind, config.name)) queue_.enqueue(it->first);
}

Result<Outcome> ReloadController::reconcile(const Key& key) {
  const size_t colon = key.rfind(':');
  const api::Gvr gvr{"apps", "v1", key.substr(colon + 1)};
  const api::ObjectPtr object = cache(gvr).get(key.substr(0, colon));
  if (!object || object->meta().deleting || !ReloadRules::may_apply_to(*object)) {
    rules_.lock()->erase(key);
    pending_.erase(key);
    states_.erase(key);
    return Outcome{};
  }
  const Json workload = object->json();
  const auto rules = std::make_shared<const ReloadRules>(workload);
  (*rules_.lock())[key] = rules;  // before the objects are read, so that no change is missed

  const std::string& ns = object->meta().ns;
  if (!enabled_ || TRY(is_left_to_reloader(gvr, ns)))
    return carry_out(key, gvr, *object, workload, ReloadPlan(), rules->pause());
  const std::string& uid = object->meta().uid;
  const Json before = json::str(states_[key], "uid") == uid ? states_[key] : api::reload::state_of(workload);
  const auto plan =
      plan_reload(*rules, uid, before, cache(api::kConfigMaps).in_namespace(ns), cache(api::kSecrets).in_namespace(ns));
  std::set<std::string> problems(rules->problems().begin(), rules->problems().end());
  if (!plan) problems.insert(plan.error().message);
  for (const std::string& problem : problems)
    events_.record(client::reference_to(gvr, json::str(workload, "kind"), *object), "Warning", "InvalidAnnotation",
                   problem);
  return carry_out(key, gvr, *object, workload, plan.value_or(ReloadPlan()), rules->pause());
}

Result<Outcome> ReloadController::carry_out(const Key& key, const api::Gvr& gvr, const api::Object& object,
                                            const Json& workload, const ReloadPlan& plan, milliseconds pause) {
  const api::Meta& meta = object.meta();
  bool restarts = false;
  milliseconds wait{0};
  if (!plan.changed.empty()) {
    if (json::str(states_[key], "uid") != meta.uid) states_[key] = api::reload::state_of(workload);
    const MonoTime now = clock().mono();
    const Json& pod_template = json::find(workload, {"spec", "template"});
    Pending& pending = pending_.try_emplace(key, Pending{.due = now + pause}).first->second;
    if (pending.state != plan.state) pending = {pending.due, plan.state, pod_template};
    pending.due = std::min<MonoTime>(pending.due, now + pause);
    // A template that was changed after the data, as by a Helm upgrade, replaces the pods by itself.
    restarts = pending.pod_template == pod_template;
    if (restarts && now < pending.due) wait = std::chrono::ceil<milliseconds>(pending.due - now);
  }
  // During the pause the annotation must show the old digests, also if it was removed.
  const Json recorded = wait.count() > 0 ? states_[key] : plan.state;
  restarts &= wait.count() == 0;
  const std::string state = recorded.is_null() ? "" : json::dump(recorded);
  if (restarts || state != annotation(workload, api::reload::kState)) {
    Json patch;
    patch["metadata"]["resourceVersion"] = std::to_string(meta.revision);
    patch["metadata"]["annotations"][api::reload::kState] = state.empty() ? Json() : Json(state);
    if (restarts)
      patch["spec"]["template"]["metadata"]["annotations"][kLastReloadedFrom] = reload_cause(plan, meta.ns, now_s());
    const auto about = client::reference_to(gvr, json::str(workload, "kind"), object);
    const auto patched = client().patch(gvr, meta.ns, meta.name, api::PatchType::kMerge, std::move(patch));
    if (!patched && !patched.error().is(Reason::kConflict) && !patched.error().is(Reason::kNotFound))
      events_.record(about, "Warning", "ReloadFail", patched.error().message);
    if (!patched) return patched.error();
    if (restarts)
      events_.record(about, "Normal", "Reloaded",
                     "Updated the pod template after a change of " + join(plan.changed, ", "));
  }
  if (wait.count() == 0) pending_.erase(key);
  states_[key] = recorded;
  return Outcome{wait};
}

// The check of its rights also keeps a tenant's image of that name from turning restarts off for others.
Result<bool> ReloadController::is_left_to_reloader(const api::Gvr& gvr, const std::string& ns) {
  const std::set<Key> keys = *reloaders_.lock();
  for (const Key& key : keys) {
    const api::ObjectPtr deployment = cache(api::kDeployments).get(key);
    if (!deployment) continue;
    const std::string& home = deployment->meta().ns;
    const std::string account =
        json::str(deployment->json(), {"spec", "template", "spec", "serviceAccountName"}, "default");
    Json review;
    review["spec"]["user"] = "system:serviceaccount:" + home + ":" + account;
    review["spec"]["groups"] = Json::array({"system:serviceaccounts", "system:serviceaccounts:" + home});
    review["spec"]["resourceAttributes"] =
        json::object_of("verb", "patch", "group", gvr.group, "resource", gvr.resource, "namespace", ns);
    const api::ObjectPtr answer =
        TRY(client().create({"authorization.k8s.io", "v1", "subjectaccessreviews"}, "", std::move(review)));
    if (json::boolean(answer->json(), {"status", "allowed"})) return true;
  }
  return false;
}

}  // namespace skerry::controllers

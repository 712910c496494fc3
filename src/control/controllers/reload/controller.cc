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

std::string reload_cause(const std::string& changed, const Json& state, const std::string& ns, int64_t now_s) {
  const auto [type, name] = api::split_key(changed);
  return json::dump(json::object_of("type", type == "secret" ? "SECRET" : "CONFIGMAP", "name", name, "namespace", ns,
                                    "hash", json::str(state, changed), "observedAt", now_s));
}

}  // namespace

ReloadController::ReloadController(Context& context, bool enabled, std::vector<api::Gvr> kinds)
    : Part(context, "reloader"),
      enabled_(enabled),
      kinds_(std::move(kinds)),
      events_(context.client, context.executor, "reloader"),
      reloader_(context.client, cache(api::kDeployments), "reloader", [this] { enqueue_all(); }) {
  using Seen = const api::ObjectPtr&;
  for (const api::Gvr& gvr : kinds_)
    cache(gvr).add_handler([this, &gvr](Seen before, Seen after) { on_workload(gvr, before, after); });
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
  if (gvr == api::kDeployments && has_same_spec) return;
  const Key key = (after ? after : before)->key() + ":" + gvr.resource;
  if (!(after && ReloadRules::may_apply_to(*after)) && !rules_.lock()->contains(key)) return;
  if (!has_same_spec || api::annotations_in(*before).to_json() != api::annotations_in(*after).to_json())
    queue_.enqueue(key);
}

void ReloadController::enqueue_all() {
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
  const api::Gvr& gvr = *std::ranges::find(kinds_, key.substr(colon + 1), &api::Gvr::resource);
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
  if (!enabled_ || TRY(reloader_.is_in_charge(gvr, ns)))
    return carry_out(key, gvr, *object, workload, ReloadPlan(), rules->pause());
  const auto plan = plan_reload(*rules, object->meta().uid, last_state(key, workload),
                                cache(api::kConfigMaps).in_namespace(ns), cache(api::kSecrets).in_namespace(ns));
  std::set<std::string> problems(rules->problems().begin(), rules->problems().end());
  if (!plan) problems.insert(plan.error().message);
  for (const std::string& problem : problems)
    events_.record(client::reference_to(gvr, json::str(workload, "kind"), *object), "Warning", "InvalidAnnotation",
                   problem);
  return carry_out(key, gvr, *object, workload, plan.value_or(ReloadPlan()), rules->pause());
}

const Json& ReloadController::last_state(const Key& key, const Json& workload) {
  Json& state = states_[key];
  if (json::str(state, "uid") != json::str(workload, {"metadata", "uid"})) state = api::reload::state_of(workload);
  return state;
}

Result<Outcome> ReloadController::carry_out(const Key& key, const api::Gvr& gvr, const api::Object& object,
                                            const Json& workload, const ReloadPlan& plan, milliseconds pause) {
  const api::Meta& meta = object.meta();
  const Json& before = last_state(key, workload);
  const std::vector<std::string> missed = changed_since_template(plan, before, workload);
  const std::vector<std::string>& changed = missed.empty() ? plan.changed : missed;
  bool restarts = false;
  std::string replaced;
  milliseconds wait{0};
  if (!changed.empty()) {
    const MonoTime now = clock().mono();
    const std::string pod_template = api::reload::digest_of_template(workload);
    Pending& pending = pending_.try_emplace(key, Pending{.since = now}).first->second;
    if (pending.state != plan.state) pending = {pending.since, plan.state, pod_template};
    const MonoTime due = pending.since + pause;
    // A template that was changed after the data, as by a Helm upgrade, replaces the pods by itself.
    restarts = pending.pod_template == pod_template || !missed.empty();
    if (!restarts) replaced = pending.pod_template;
    if (restarts && now < due) wait = std::chrono::ceil<milliseconds>(due - now);
  }
  // During the pause the annotation must show the old digests, also if it was removed.
  const Json recorded = wait.count() > 0 ? before : state_to_record(plan, before, workload, replaced);
  restarts &= wait.count() == 0;
  const std::string state = recorded.is_null() ? "" : json::dump(recorded);
  if (restarts || state != annotation(workload, api::reload::kState)) {
    Json patch;
    patch["metadata"]["resourceVersion"] = std::to_string(meta.revision);
    patch["metadata"]["annotations"][api::reload::kState] = state.empty() ? Json() : Json(state);
    if (restarts)
      patch["spec"]["template"]["metadata"]["annotations"][kLastReloadedFrom] =
          reload_cause(changed.front(), plan.state, meta.ns, now_s());
    const auto about = client::reference_to(gvr, json::str(workload, "kind"), object);
    const auto patched = client().patch(gvr, meta.ns, meta.name, api::PatchType::kMerge, std::move(patch));
    if (!patched && !patched.error().is(Reason::kConflict) && !patched.error().is(Reason::kNotFound))
      events_.record(about, "Warning", "ReloadFail", patched.error().message);
    if (!patched) return patched.error();
    if (restarts)
      events_.record(about, "Normal", "Reloaded", "Updated the pod template after a change of " + join(changed, ", "));
  }
  if (wait.count() == 0) pending_.erase(key);
  states_[key] = recorded;
  return Outcome{wait};
}

}  // namespace skerry::controllers

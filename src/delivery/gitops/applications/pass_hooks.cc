// Hooks: running them, removing them, and Argo CD's hooks that run after a failure.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/saved_release.h"
#include "delivery/render/objects.h"

namespace skerry::gitops {

// A hook with generateName has another name in each run, and the same after a restart.
Json ApplicationPass::hook_object(const Release::Item& item, int64_t run) const {
  Json object = item.object();
  const std::string prefix = json::str(object, {"metadata", "generateName"}).substr(0, render::kLongestHookPrefix);
  if (!prefix.empty() && item.id.name.starts_with(prefix + render::kGeneratedHookMark))
    object["metadata"]["name"] = prefix + tree::digest_of(self_.uid + item.id.name + std::to_string(run)).substr(0, 8);
  return object;
}

// Starts it unless it is there for this step of this run. A `failed` hook that is gone is not started again.
Result<Health> ApplicationPass::run_hook(Json object, const std::string& step, bool secretive, bool failed) {
  const ObjectId id = ObjectId::of(object);
  const std::string run = self_.uid + "/" + step;
  const Json live = TRY(account_.get(id));
  if (annotation_in(live, kHookRun) == run) {
    const std::optional<Health> result = result_of_job(live);
    if (result) note_finished_job(object, live);
    const Health health = result.value_or(health_of_hook(live));
    return health.state == Health::kHealthy ? health : with_pod_faults(live, health);
  }
  if (failed) return Health{Health::kDegraded, "it has failed", true};
  if (!live.is_null() && !runs_to_completion(id) && leaves_existing_hook(object, live)) return Health();
  TRY(account_.check_claim(live));
  if (const Release::Item* item = current_ ? item_with_id(*current_, id) : nullptr;
      item != nullptr && TRY(spares_hook(*item, live, /*dry_run=*/false)))
    return Health();
  if (!live.is_null() && must_delete_earlier_hook(object, live)) {
    TRY(account_.remove(live));
    return Health{Health::kProgressing, "the hook of an earlier run is being deleted"};
  }
  object["metadata"]["annotations"][kHookRun] = run;
  if (live.is_null()) {
    object = with_extended_ttl(std::move(object));
  } else if (is_hook_of_other_application(object, live)) {
    TRY(keep_restored_values(object));
    TRY(account_.keep_edited_values(object));
  }
  return health_of_hook(TRY(account_.apply(std::move(object), secretive)));
}

// For a hook that does not run to completion. After a restore, it may have the data of the former machine. Argo CD
// replaces an install hook at every sync, so there a restored workload would be out of date.
bool ApplicationPass::leaves_existing_hook(const Json& object, const Json& live) const {
  const bool is_restored = current_ && current_->provenance.contains("restored") && is_install_only_hook(object) &&
                           (!spec_.contains("argoCD") || is_passive(ObjectId::of(object)));
  return record_.occasion == "restore" || is_restored || is_exempt_from_updates(object, live);
}

// Such a hook is updated instead of replaced. An Application that updates it in place would create it again at once,
// and an install hook may have the data of the same release under its former Application.
bool ApplicationPass::is_hook_of_other_application(const Json& object, const Json& live) const {
  const std::string mark = annotation_in(live, kHookRun);
  return !runs_to_completion(ObjectId::of(live)) && !mark.empty() && !mark.starts_with(self_.uid) &&
         (mark.find(kManifestMark) != std::string::npos || (is_install_only_hook(object) && !account_.owns(live)));
}

// Helm fails until somebody deletes a Job that has failed or cannot be updated. An unattended site has nobody to do so.
bool ApplicationPass::must_delete_earlier_hook(const Json& object, const Json& live) {
  if (is_being_deleted(live)) return true;
  const auto is_immutable = [&] {
    const Result<Json> updated = account_.apply(object, /*secretive=*/true, /*dry_run=*/true);
    return !updated && updated.error().is(Reason::kInvalid);
  };
  if (!runs_to_completion(ObjectId::of(live)))
    return hook_is_replaced(object, rules_) && !is_kept(live) &&
           (!is_hook_of_other_application(object, live) ||
            (is_immutable() && account_.try_to_create(object, /*secretive=*/true)));
  if (rules_.reruns_completed_hooks || hook_is_replaced(object, rules_) || hook_is_removed(object, true, rules_))
    return true;
  if (const Release::Item* item = current_ ? item_with_id(*current_, ObjectId::of(live)) : nullptr;
      item != nullptr && item->has_random_name)
    return true;
  return health_of_hook(live).state != Health::kHealthy || is_immutable();
}

Health ApplicationPass::run_hook_of_step(const Release::Item& item, size_t step) {
  if (updates_in_place(item)) {
    const Result<Health> updated = update_lasting_hook(item);
    if (updated && updated->state == Health::kHealthy) observe_lasting_hook(item);
    return observe(item.id, updated ? *updated : trouble(updated.error()));
  }
  Json object = hook_object(item, record_.run);
  const ObjectId id = ObjectId::of(object);
  const Result<Health> ran = run_hook(std::move(object), std::to_string(record_.run) + "/" + std::to_string(step),
                                      current_->secretive, !record_.failed.empty() && !record_.has_returned());
  return observe(id, ran ? *ran : trouble(ran.error()));
}

// Argo CD starts the Sync hooks of a wave together with its objects, which may need them to become healthy. Each hook
// is judged when its own step comes, and keeps its extended TTL until then.
void ApplicationPass::start_hooks_beside(const std::vector<ReleaseStep>& steps) {
  const ReleaseStep& wave = steps[record_.step];
  if (wave.kind != ReleaseStep::kWave || wave.items.empty() || record_.step == 0 || !record_.failed.empty()) return;
  if (wave.restores) return;
  for (size_t i = record_.step + 1; i < steps.size() && steps[i].kind == ReleaseStep::kHook; ++i) {
    const Release::Item& item = *steps[i].items[0];
    if (!has_moment(item, "sync") || item.wave != wave.items[0]->wave) return;
    const size_t finished = finished_jobs_.size();
    run_hook_of_step(item, i);
    finished_jobs_.resize(finished);
  }
}

Status ApplicationPass::clear_hook(const Json& object, bool succeeded) {
  const Json live = TRY(account_.get(ObjectId::of(object)));
  return account_.owns(live) && hook_is_removed(live, succeeded, rules_) && !is_kept(live) ? account_.remove(live)
                                                                                           : Status();
}

Status ApplicationPass::clear_hooks(const ReleaseStep& step, bool succeeded) {
  for (const Release::Item* item : step.items) TRY(clear_hook(hook_object(*item, record_.run), succeeded));
  return {};
}

// The hook of the current step has failed. After a timeout it may still be running, and need the hooks before it.
void ApplicationPass::clear_hooks_after_failure(const std::vector<ReleaseStep>& steps) {
  Status cleared = updates_in_place(*steps[record_.step].items[0]) ? Status() : clear_hooks(steps[record_.step], false);
  if (rules_.deletes_earlier_hooks_on_failure && !timed_out_)
    for (size_t i = record_.step; cleared && i > 0 && steps[i - 1].kind == ReleaseStep::kHook; --i)
      cleared = clear_hooks(steps[i - 1], true);
  if (!cleared) tell(true, "HookNotRemoved", cleared.error().message);
}

// A user may have deleted a hook that hangs, so that the next commit can begin.
bool ApplicationPass::running_hook_exists() {
  if (!hook_is_running()) return false;
  const Result<Json> live =
      account_.get(ObjectId::of(hook_object(*current_steps()[record_.step].items[0], record_.run)));
  return !live || !live->is_null();
}

// Null unless the Application was generated from a HelmRelease.
Result<Json> ApplicationPass::helm_release() {
  if (rules_.name != "HelmRelease") return Json();
  return account_.neighbour(parents_.definition_of(application_));
}

// It reads the HelmRelease, because one that is being deleted is not translated again.
std::string ApplicationPass::actions_without_hooks(const Json& helm_release) {
  std::string actions;
  for (const char* action : {"install", "upgrade", "rollback", "uninstall"})
    if (json::boolean(helm_release, {"spec", action, "disableHooks"})) actions.append("/").append(action);
  return actions;
}

// For the current step. A later commit enables no hook of this run, and disables them only before the first.
Result<bool> ApplicationPass::is_disabled_hook(const std::vector<ReleaseStep>& steps) {
  const std::string now = actions_without_hooks(TRY(helm_release()));
  if (record_.occasion == "delete") return now.ends_with("/uninstall");
  const Release::Item& hook = *steps[record_.step].items[0];
  // After a restore, an upgrade runs the install hooks that were chosen.
  const bool installs = record_.occasion == "upgrade" && is_install_only_hook(hook.object()) && !is_passive(hook.id);
  const std::string action = "/" + (installs ? "install" : record_.occasion_of_hooks());
  if (record_.disabled_hooks.find(action) != std::string::npos) return true;
  const bool has_run_hooks = &*std::ranges::find(steps, ReleaseStep::kHook, &ReleaseStep::kind) != &steps[record_.step];
  if (now.find(action) == std::string::npos || record_.failed == record_.current || has_run_hooks) return false;
  const Json live = TRY(account_.get(ObjectId::of(hook_object(hook, record_.run))));
  if (annotation_in(live, kHookRun).starts_with(self_.uid + "/" + std::to_string(record_.run) + "/")) return false;
  record_.disabled_hooks += action;
  return true;
}

// The hook of the current step if it is unable to start, or else null.
Json ApplicationPass::unstarted_hook() {
  if (!current_) return {};
  const std::vector<ReleaseStep> steps = current_steps();
  if (record_.step >= steps.size() || steps[record_.step].kind != ReleaseStep::kHook) return {};
  const Json live =
      account_.get(ObjectId::of(hook_object(*steps[record_.step].items[0], record_.run))).value_or(Json());
  return account_.owns(live) && runs_to_completion(ObjectId::of(live)) && is_unable_to_start(live) ? live : Json();
}

// Before another release begins. The hook would otherwise run whenever its image, Secret or node arrives.
bool ApplicationPass::remove_unstarted_hook() {
  const Json live = unstarted_hook();
  return !live.is_null() && account_.remove(live).has_value();
}

// The SyncFail hooks of the release that has failed, one after the other, whatever becomes of each.
Status ApplicationPass::run_failure_hooks() {
  if (record_.failed_run == 0 || !latest_ || record_.latest != record_.failed || findings_.suspended) return {};
  std::vector<Json> hooks;
  for (const Release::Item& item : latest_->items)
    if (has_moment(item, "syncfail")) hooks.push_back(hook_object(item, record_.failed_run));
  std::vector<bool> succeeded;
  for (const Json& hook : hooks) {
    const std::string step = std::to_string(record_.failed_run) + "/failed";
    const Result<Health> ran = run_hook(hook, step, latest_->secretive, succeeded.size() < record_.failure_step);
    const Health health = ran ? *ran : trouble(ran.error());
    if (health.state != Health::kHealthy && !health.final) return {};
    succeeded.push_back(health.state == Health::kHealthy);
    record_.failure_step = std::max(record_.failure_step, succeeded.size());
  }
  if (!hooks.empty()) TRY(save());  // or a hook that is gone would run again after a crash
  for (size_t i = 0; i < hooks.size(); ++i)
    if (Status cleared = clear_hook(hooks[i], succeeded[i]); !cleared)
      tell(true, "HookNotRemoved", cleared.error().message);
  record_.failed_run = 0;
  return {};
}

}  // namespace skerry::gitops

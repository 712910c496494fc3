// Hooks: running them, removing them, and Argo CD's hooks that run after a failure.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/saved_release.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/objects.h"

namespace skerry::gitops {
namespace {

constexpr char kHookRun[] = "skerry.io/run";  // on a hook: for which step of which run it was made
constexpr char kManifestMark[] = "/manifest/";

bool is_of_kubernetes_group(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  return group.find('.') == std::string_view::npos || (group.ends_with(".k8s.io") && !id.kind.ends_with("Snapshot"));
}

bool is_exempt_from_updates(const Release::Item& item, const Json& live) {
  return !live.is_null() && (render::is_only_created(item.object()) || is_reconcile_disabled(live));
}

}  // namespace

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
  if (!live.is_null() && record_.occasion == "restore" && !runs_to_completion(id)) return Health();
  TRY(account_.check_claim(live));
  if (!live.is_null() && must_delete_earlier_hook(object, live)) {
    TRY(account_.remove(live));
    return Health{Health::kProgressing, "the hook of an earlier run is being deleted"};
  }
  object["metadata"]["annotations"][kHookRun] = run;
  if (live.is_null()) object = with_extended_ttl(std::move(object));
  return health_of_hook(TRY(account_.apply(std::move(object), secretive)));
}

// Helm fails until somebody deletes a Job that has failed or cannot be updated. An unattended site has nobody to do so.
bool ApplicationPass::must_delete_earlier_hook(const Json& object, const Json& live) {
  if (is_being_deleted(live)) return true;
  const auto is_immutable = [&] {
    const Result<Json> updated = account_.apply(object, /*secretive=*/true, /*dry_run=*/true);
    return !updated && updated.error().is(Reason::kInvalid);
  };
  if (!runs_to_completion(ObjectId::of(live))) {
    // Another Application that has written it would create it again at once.
    const std::string mark = annotation_in(live, kHookRun);
    const bool is_shared = mark.find(kManifestMark) != std::string::npos && !mark.starts_with(self_.uid);
    return hook_is_replaced(object, rules_) && !is_kept(live) &&
           (!is_shared || (is_immutable() && account_.try_to_create(object, /*secretive=*/true)));
  }
  if (rules_.reruns_completed_hooks || hook_is_replaced(object, rules_) || hook_is_removed(object, true, rules_))
    return true;
  return health_of_hook(live).state != Health::kHealthy || is_immutable();
}

// The value of kHookRun on an install hook that was updated to this manifest.
std::string ApplicationPass::manifest_mark(const Release::Item& item) const {
  return self_.uid + kManifestMark + shared_.releases.digest(item.text);
}

// Values that were edited in the cluster stay, such as a rotated password.
Result<Json> ApplicationPass::apply_lasting_hook(const Release::Item& item, const Json& live, bool dry_run) {
  Json object = item.object();
  if (!live.is_null()) TRY(account_.keep_edited_values(object));
  object["metadata"]["annotations"][kHookRun] = manifest_mark(item);
  return account_.apply(std::move(object), current_->secretive, dry_run);
}

// Writes it if its manifest has changed.
Result<Health> ApplicationPass::update_install_hook(const Release::Item& item) {
  const Json live = TRY(account_.get(item.id));
  const std::string prefix = self_.uid + kManifestMark, written = annotation_in(live, kHookRun);
  const std::string wanted = manifest_mark(item);
  const Release* healthy = healthy_release();
  const bool is_unchanged =
      written.starts_with(prefix)
          ? written == wanted
          : healthy == nullptr || std::ranges::count(healthy->items, item.text, &Release::Item::text) > 0;
  if (is_unchanged || is_exempt_from_updates(item, live)) return Health();
  TRY(account_.check_claim(live));
  const Result<Json> applied = apply_lasting_hook(item, live, /*dry_run=*/false);
  if (applied) return Health();
  if (live.is_null() || !applied.error().is(Reason::kInvalid)) return applied.error();
  TRY(account_.try_to_create(item.object(), current_->secretive));
  if (account_.may_replace(item.object(), live)) {
    TRY(account_.remove(live));
    return Health{Health::kProgressing, "it is being replaced"};
  }
  tell(true, "HookNotUpdated", item.id.text() + ": " + applied.error().message);  // A field is immutable.
  return Health();
}

// Reports a hook that is missing or cannot be updated to its manifest. It does not fail the release.
void ApplicationPass::observe_lasting_hook(const Release::Item& item) {
  const Result<Health> health = hold_lasting_hook(item);
  if (health && health->state == Health::kHealthy) return;
  note_difference(drift_, item.id, health && health->state == Health::kMissing ? "Missing" : "Changed");
  observe_uncounted(item.id, health ? *health : trouble(health.error()));
}

// After the last step, because a step may delete such a hook in order to replace it.
void ApplicationPass::observe_other_hooks(const std::vector<ReleaseStep>& steps) {
  if (record_.occasion == "delete") return;
  for (const Release::Item& item : current_->items) {
    if (!is_lasting_hook(item, rules_named(record_.tool)) || updates_in_place(item)) continue;
    const auto runs_it = [&](const ReleaseStep& step) { return std::ranges::count(step.items, &item) > 0; };
    if ((is_hook_of(item, "install") && is_passive(item.id)) || std::ranges::any_of(steps, runs_it))
      observe_lasting_hook(item);
  }
}

bool ApplicationPass::updates_in_place(const Release::Item& hook) const {
  return is_updated_install_hook(hook, record_.occasion_of_hooks(), rules_named(record_.tool));
}

Result<Health> ApplicationPass::hold_lasting_hook(const Release::Item& item) {
  const std::string mark = manifest_mark(item);
  const bool repairs = repairs_drift() && !findings_.suspended;
  const Json live = TRY(account_.get(item.id));
  // Creating a custom resource again could repeat an action, such as a restore.
  const bool must_exist = is_of_kubernetes_group(item.id) || is_long_running_workload(item.id);
  if (live.is_null() && !must_exist) return Health();
  if (is_being_deleted(live) && must_exist) return Health{Health::kProgressing, "it is being deleted"};
  const std::string state = mark + json::str(live, {"metadata", "resourceVersion"});
  if (annotation_in(live, kHookRun) == mark || memory_.valid_hooks[item.id.key()] == state) return Health();
  if (live.is_null()) {
    if (!repairs) return Health{Health::kMissing, "it does not exist"};
    TRY(apply_lasting_hook(item, live, /*dry_run=*/false));
    tell(false, "DriftRepaired", item.id.text() + " is being recreated");
    return Health();
  }
  if (!is_updated_install_hook(item, "upgrade", rules_named(record_.tool)) || is_exempt_from_updates(item, live) ||
      !account_.check_claim(live))
    return Health();
  // An earlier version has not applied changes of the manifest. Only a sync that a user asks for makes up for that.
  const bool writes = asked_ && repairs;
  const Result<Json> tried = apply_lasting_hook(item, live, /*dry_run=*/!writes);
  if (!tried && !tried.error().is(Reason::kInvalid)) return tried.error();
  if (!tried) return Health{Health::kDegraded, "it cannot be updated; revert the change: " + tried.error().message};
  Json marked = live;
  for (const char* key : {kHookRun, kApplicationMark})
    marked["metadata"]["annotations"][key] = annotation_in(*tried, key);
  if (writes || differing_fields(marked, *tried, true).empty()) memory_.valid_hooks[item.id.key()] = state;
  else note_difference(drift_, item.id, "Changed");
  return Health();
}

Health ApplicationPass::run_hook_of_step(const Release::Item& item, size_t step) {
  if (updates_in_place(item)) {
    const Result<Health> updated = update_install_hook(item);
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
  Status cleared = clear_hooks(steps[record_.step], false);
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
Result<std::string> ApplicationPass::actions_without_hooks() {
  std::string actions;
  const Json release = TRY(helm_release());
  for (const char* action : {"install", "upgrade", "rollback", "uninstall"})
    if (json::boolean(release, {"spec", action, "disableHooks"})) actions.append("/").append(action);
  return actions;
}

// For the current step. A later commit enables no hook of this run, and disables them only before the first.
Result<bool> ApplicationPass::is_disabled_hook(const std::vector<ReleaseStep>& steps) {
  const std::string now = TRY(actions_without_hooks());
  if (record_.occasion == "delete") return now.ends_with("/uninstall");
  const Release::Item& hook = *steps[record_.step].items[0];
  // After a restore, an upgrade runs the install hooks that were chosen.
  const bool installs = record_.occasion == "upgrade" && runs_only_at_install(hook);
  const std::string action = "/" + (installs ? "install" : record_.occasion_of_hooks());
  if (record_.disabled_hooks.find(action) != std::string::npos) return true;
  const bool has_run_hooks = &*std::ranges::find(steps, ReleaseStep::kHook, &ReleaseStep::kind) != &steps[record_.step];
  if (now.find(action) == std::string::npos || record_.failed == record_.current || has_run_hooks) return false;
  const Json live = TRY(account_.get(ObjectId::of(hook_object(hook, record_.run))));
  if (annotation_in(live, kHookRun).starts_with(self_.uid + "/" + std::to_string(record_.run) + "/")) return false;
  record_.disabled_hooks += action;
  return true;
}

// Before another release begins. The hook would otherwise run whenever its image, Secret or node arrives.
bool ApplicationPass::remove_unstarted_hook() {
  if (!current_) return false;
  const std::vector<ReleaseStep> steps = current_steps();
  if (record_.step >= steps.size() || steps[record_.step].kind != ReleaseStep::kHook) return false;
  const Json live =
      account_.get(ObjectId::of(hook_object(*steps[record_.step].items[0], record_.run))).value_or(Json());
  return account_.owns(live) && runs_to_completion(ObjectId::of(live)) && is_unable_to_start(live) &&
         account_.remove(live).has_value();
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

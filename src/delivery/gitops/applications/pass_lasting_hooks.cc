// Hooks that run nothing and stay (is_lasting_hook()): how a Kustomization keeps them up to date, and how a rollback
// undoes them. Helm's rollback leaves them, but here reverting the commit afterwards is no upgrade that would.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/restore/saved_release.h"
#include "delivery/render/flux_options.h"

namespace skerry::gitops {
namespace {

bool holds_only_values(const ObjectId& id) { return id.is("", "ConfigMap") || id.is("", "Secret"); }

const Release::Item* item_with_id(const Release& release, const ObjectId& id) {
  const auto found = std::ranges::find(release.items, id.key(), [](const Release::Item& one) { return one.id.key(); });
  return found == release.items.end() ? nullptr : &*found;
}

bool is_named_by_workload(const Release& release, const ObjectId& id) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return item.hooks.empty() && item.id.ns == id.ns &&
           (is_long_running_workload(item.id) || item.id.is("batch", "CronJob")) &&
           item.text.find('"' + id.name + '"') != std::string::npos;
  });
}

// A ConfigMap or Secret that only upgrades create, and that no workload uses, serves only the hooks of an upgrade.
bool rollback_restores_hook(const Release::Item& hook, const Release& target, const Release& undone,
                            const ToolRules& rules) {
  if (!is_lasting_hook(hook, rules) || starts_action(hook.id) ||
      (rules.runs_rollback_hooks && is_hook_of(hook, "rollback")) || is_updated_install_hook(hook, "rollback", rules))
    return false;
  if (holds_only_values(hook.id) && runs_at_upgrade(hook) && is_named_by_workload(target, hook.id)) return true;
  const Release::Item* later = item_with_id(undone, hook.id);
  const bool was_written = later != nullptr && (later->hooks.empty() || runs_at_upgrade(*later) ||
                                                is_updated_install_hook(*later, "upgrade", rules));
  return was_written && later->text != hook.text &&
         (runs_at_install(hook) || (runs_at_upgrade(hook) && !holds_only_values(hook.id)));
}

}  // namespace

bool ApplicationPass::is_exempt_from_updates(const Json& hook, const Json& live) const {
  return rules_.updates_install_hooks && !live.is_null() &&
         (render::is_only_created(hook) || is_reconcile_disabled(live));
}

bool ApplicationPass::updates_in_place(const Release::Item& hook) const {
  return is_updated_in_place(hook, record_.occasion_of_hooks(), rules_named(record_.tool));
}

// The value of kHookRun on a hook that was updated to this manifest.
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

// Whether it may be deleted to change an immutable field. `is_rerun`: Helm would delete it in any case.
bool ApplicationPass::may_replace_hook(const Release::Item& item, const Json& live, bool is_rerun) const {
  const Json hook = item.object();
  return account_.may_replace(hook, live) || (is_rerun && account_.owns(live) && is_safe_to_recreate(item.id) &&
                                              hook_is_replaced(hook, rules_) && !is_kept(live));
}

// Writes it if its manifest has changed.
Result<Health> ApplicationPass::update_lasting_hook(const Release::Item& item) {
  const Json live = TRY(account_.get(item.id));
  const bool is_due = !is_updated_install_hook(item, record_.occasion_of_hooks(), rules_named(record_.tool));
  if (is_due && is_being_deleted(live)) return Health{Health::kProgressing, "it is being deleted"};
  const std::string written = annotation_in(live, kHookRun);
  const Release* healthy = healthy_release();
  const bool is_unchanged =
      is_due || written.starts_with(self_.uid + kManifestMark)
          ? written == manifest_mark(item)
          : healthy == nullptr || std::ranges::count(healthy->items, item.text, &Release::Item::text) > 0;
  if (is_unchanged || is_exempt_from_updates(item.object(), live)) return is_due ? health_of_hook(live) : Health();
  TRY(account_.check_claim(live));
  const Result<Json> applied = apply_lasting_hook(item, live, /*dry_run=*/false);
  if (applied) return health_of_hook(*applied);
  if (live.is_null() || !applied.error().is(Reason::kInvalid)) return applied.error();
  TRY(account_.try_to_create(item.object(), current_->secretive));
  if (may_replace_hook(item, live, is_due)) {
    TRY(account_.remove(live));
    return Health{Health::kProgressing, "it is being replaced"};
  }
  tell(true, "HookNotUpdated", item.id.text() + ": " + applied.error().message);  // A field is immutable.
  return Health();
}

// Reports a hook that is missing, is unhealthy, or cannot be updated to its manifest. It does not fail the release.
void ApplicationPass::observe_lasting_hook(const Release::Item& item) {
  const Result<Health> health = hold_lasting_hook(item);
  if (!health || health->state != Health::kHealthy) {
    note_difference(drift_, item.id, health && health->state == Health::kMissing ? "Missing" : "Changed");
    observe_uncounted(item.id, health ? *health : trouble(health.error()));
  } else if (is_long_running_workload(item.id)) {
    const Result<Json> live = account_.get(item.id);
    const Health workload = !live ? failed_read(live.error()) : live->is_null() ? Health() : health_of_live(*live);
    if (workload.state > Health::kPaused) observe_uncounted(item.id, workload);
  }
}

// Those without a step that observes them. It comes after the last step, because a step may delete such a hook in
// order to replace it.
void ApplicationPass::observe_other_hooks(const std::vector<ReleaseStep>& steps) {
  const ToolRules& rules = rules_named(record_.tool);
  if (record_.occasion == "delete" || !rules.updates_install_hooks) return;
  for (const Release::Item& item : current_->items) {
    if (!is_lasting_hook(item, rules)) continue;
    const auto runs_it = [&](const ReleaseStep& step) { return std::ranges::count(step.items, &item) > 0; };
    const bool is_expected = runs_at_install(item) && (is_passive(item.id) || is_long_running_workload(item.id));
    if (std::ranges::any_of(steps, runs_it) ? !updates_in_place(item) : is_expected) observe_lasting_hook(item);
  }
}

Result<Health> ApplicationPass::hold_lasting_hook(const Release::Item& item) {
  const std::string mark = manifest_mark(item);
  const bool repairs = repairs_drift() && !findings_.suspended, must_exist = is_safe_to_recreate(item.id);
  const Json live = TRY(account_.get(item.id));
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
  if (!is_updated_in_place(item, "upgrade", rules_named(record_.tool)) || is_exempt_from_updates(item.object(), live) ||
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

// Before a run of `next` begins. A rollback that is repeated keeps those that it has not restored yet.
void ApplicationPass::choose_hooks_to_restore(const Release& next, const std::string& occasion) {
  if (occasion != "rollback" || record_.catches_up || !current_) return record_.hooks_to_restore.clear();
  std::set<std::string> keys;
  for (const Release::Item& hook : next.items)
    if (std::ranges::count(record_.hooks_to_restore, hook.id.key()) > 0 ||
        rollback_restores_hook(hook, next, *current_, rules_))
      keys.insert(hook.id.key());
  record_.hooks_to_restore.assign(keys.begin(), keys.end());
}

void ApplicationPass::roll_back_hooks() {
  for (const Release::Item& hook : current_->items) {
    if (std::ranges::count(record_.hooks_to_restore, hook.id.key()) == 0) continue;
    if (const Status restored = roll_back_hook(hook)) std::erase(record_.hooks_to_restore, hook.id.key());
    else findings_.unrestored.push_back(hook.id.text() + ": " + trouble(restored.error()).message);
  }
}

Status ApplicationPass::roll_back_hook(const Release::Item& hook) {
  Json live = TRY(account_.get(hook.id));
  if ((live.is_null() && !is_safe_to_recreate(hook.id)) || is_exempt_from_updates(hook.object(), live)) return {};
  TRY(account_.check_claim(live));
  if (!live.is_null() && !is_being_deleted(live)) {
    const Result<Json> applied = apply_lasting_hook(hook, live, /*dry_run=*/false);
    if (applied) return {};
    if (!applied.error().is(Reason::kInvalid) || !may_replace_hook(hook, live, runs_at_upgrade(hook)))
      return applied.error();
    TRY(account_.try_to_create(hook.object(), current_->secretive));
    TRY(account_.remove(live));
    live = TRY(account_.get(hook.id));
  }
  if (!live.is_null()) return Error(Reason::kConflict, "it is being deleted");
  TRY(apply_lasting_hook(hook, live, /*dry_run=*/false));
  return {};
}

// Before a run of `next` begins. A ConfigMap or Secret stays after a rollback as in Helm, because it has no effect by
// itself.
void ApplicationPass::note_created_hooks(const Release& next) {
  std::vector<std::string> keys;
  for (const Release::Item& hook : next.items) {
    if (!is_lasting_hook(hook, rules_) || holds_only_values(hook.id)) continue;
    const Result<Json> live = account_.get(hook.id);
    if (std::ranges::count(record_.created_hooks, hook.id.key()) > 0 || (live && live->is_null()))
      keys.push_back(hook.id.key());
  }
  record_.created_hooks = std::move(keys);
}

// The entries with which a rollback deletes the hooks that the Application has created and that `target` lacks. Without
// a target, it deletes the Application.
std::vector<Record::Entry> ApplicationPass::hooks_to_prune(const Release* target) {
  std::vector<Record::Entry> entries;
  if (!current_ || record_.created_hooks.empty()) return entries;
  // The target is rendered as an upgrade, in which a chart may leave out the install hooks that it still relies on.
  const bool may_hide_hooks = target != nullptr && current_->has_chart_files() && !spec_.contains("argoCD") &&
                              !rules_.updates_install_hooks &&
                              (record_.occasion == "install" || record_.occasion == "restore");
  const bool may_be_needed = has_unfinished_hook();
  for (const Release::Item& hook : current_->items) {
    if (std::ranges::count(record_.created_hooks, hook.id.key()) == 0 || record_.find(hook.id) != nullptr ||
        (target != nullptr && item_with_id(*target, hook.id) != nullptr) ||
        !account_.owns(account_.get(hook.id).value_or(Json())))
      continue;
    if (holds_no_data(hook.id) && !may_be_needed && !may_hide_hooks)
      entries.push_back({.id = hook.id, .on_trial = true, .leaving = true, .reverted = true});
    else tell(true, "Kept", "the hook " + hook.id.text() + " stays after the rollback");
  }
  return entries;
}

bool ApplicationPass::has_unfinished_hook() {
  const std::vector<ReleaseStep> steps = current_steps();
  if (record_.step >= steps.size() || steps[record_.step].kind != ReleaseStep::kHook) return false;
  const Result<Json> live = account_.get(ObjectId::of(hook_object(*steps[record_.step].items[0], record_.run)));
  if (!live || live->is_null() || is_being_deleted(*live)) return !live;
  const Health health = health_of_hook(*live);
  return health.state != Health::kHealthy && !health.final;
}

}  // namespace skerry::gitops

// How a Kustomization keeps its lasting hooks (is_lasting_hook()) up to date.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/saved_release.h"
#include "delivery/render/flux_options.h"

namespace skerry::gitops {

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

// Whether it is a CRD that stays as it is, like one that is no hook.
Result<bool> ApplicationPass::spares_hook(const Release::Item& item, const Json& live, bool dry_run) {
  if (!item.id.is_crd() || live.is_null() || !TRY(account_.spare_crd(item, live, {}))) return false;
  if (!dry_run) tell(true, "HookNotUpdated", item.id.text() + ": its objects could lose fields");
  return true;
}

Result<Json> ApplicationPass::apply_lasting_hook(const Release::Item& item, const Json& live, bool dry_run) {
  if (TRY(spares_hook(item, live, dry_run))) return live;
  return write_lasting_hook(item, live, dry_run);
}

// Values that were edited in the cluster stay, such as a rotated password.
Result<Json> ApplicationPass::write_lasting_hook(const Release::Item& item, const Json& live, bool dry_run) {
  Json object = item.object();
  if (!live.is_null() && !dry_run) TRY(keep_restored_values(object));
  Json before;
  if (const Release* healthy = healthy_release(); healthy != nullptr && !is_install_only_hook(object))
    if (const Release::Item* earlier = item_with_id(*healthy, item.id)) before = earlier->object();
  if (!live.is_null()) TRY(account_.keep_edited_values(object, before));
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
  // Without a healthy release, the machine was replaced, and a hook that exists is as old as the backup.
  const bool is_as_before =
      healthy == nullptr ? live.is_null() : std::ranges::count(healthy->items, item.text, &Release::Item::text) > 0;
  const bool is_unchanged =
      is_due || written.starts_with(self_.uid + kManifestMark) ? written == manifest_mark(item) : is_as_before;
  if (is_unchanged || is_exempt_from_updates(item.object(), live)) return is_due ? health_of_hook(live) : Health();
  TRY(account_.check_claim(live));
  const Result<Json> applied = apply_lasting_hook(item, live, /*dry_run=*/false);
  if (applied) return health_of_hook(*applied);
  if (live.is_null() || !applied.error().is(Reason::kInvalid)) return applied.error();
  TRY(account_.try_to_create(item.object(), current_->secretive));
  if (may_replace_hook(item, live, is_due)) {
    TRY(account_.remove(live));
    record_.replaced.insert(item.id.key());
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
    TRY(write_lasting_hook(item, live, /*dry_run=*/false));
    tell(false, "DriftRepaired", item.id.text() + " is being recreated");
    return Health();
  }
  if (!is_updated_in_place(item, "upgrade", rules_named(record_.tool)) || is_exempt_from_updates(item.object(), live) ||
      !account_.check_claim(live))
    return Health();
  // An earlier version has not applied changes of the manifest. Only a sync that a user asks for makes up for that.
  const bool writes = asked_ && repairs;
  if (TRY(spares_hook(item, live, /*dry_run=*/!writes))) {
    note_difference(drift_, item.id, "Changed");
    return Health();
  }
  const Result<Json> tried = write_lasting_hook(item, live, /*dry_run=*/!writes);
  if (!tried && !tried.error().is(Reason::kInvalid)) return tried.error();
  if (!tried) return Health{Health::kDegraded, "it cannot be updated; revert the change: " + tried.error().message};
  Json marked = live;
  for (const char* key : {kHookRun, kApplicationMark})
    marked["metadata"]["annotations"][key] = annotation_in(*tried, key);
  if (writes || differing_fields(marked, *tried, true).empty()) memory_.valid_hooks[item.id.key()] = state;
  else note_difference(drift_, item.id, "Changed");
  return Health();
}

}  // namespace skerry::gitops

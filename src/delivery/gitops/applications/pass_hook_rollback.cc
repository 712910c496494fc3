// How a rollback undoes lasting hooks (is_lasting_hook()). Helm's rollback leaves them, but here reverting the commit
// afterwards is no upgrade that would.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"

namespace skerry::gitops {
namespace {

constexpr ptrdiff_t kMostCreatedHooks = 100;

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
  if (hook.id.holds_only_values() && runs_at_upgrade(hook) && is_named_by_workload(target, hook.id)) return true;
  const Release::Item* later = item_with_id(undone, hook.id);
  const bool was_written = later != nullptr && (later->hooks.empty() || runs_at_upgrade(*later) ||
                                                is_updated_install_hook(*later, "upgrade", rules));
  return was_written && later->text != hook.text &&
         (runs_at_install(hook) || (runs_at_upgrade(hook) && !hook.id.holds_only_values()));
}

}  // namespace

// Before a run of `next` begins. Returns the entries with which a rollback deletes hooks.
std::vector<Record::Entry> ApplicationPass::prepare_lasting_hooks(const std::string& id, const Release& next,
                                                                  const std::string& occasion) {
  std::vector<Record::Entry> added;
  if (occasion != "rollback" || record_.catches_up) record_.hooks_to_restore.clear();
  if (occasion != "rollback") note_copied_values(next);
  forget_copied_values(next);
  if (occasion == "rollback" && current_) {
    const auto target = std::ranges::find(record_.applied, id);
    // A target that is rendered afresh is an upgrade, in which a chart may leave out hooks that it still relies on.
    const bool may_hide_hooks = target == record_.applied.end() && current_->has_chart_files() &&
                                !spec_.contains("argoCD") && !rules_.updates_install_hooks;
    const bool may_prune = !may_hide_hooks && json::boolean(spec_, "prune") && !has_unfinished_hook();
    const auto undo = [&](const Release& undone) {
      choose_hooks_to_restore(next, undone);
      choose_hooks_to_prune(next, undone, may_prune, added);
    };
    undo(*current_);
    for (auto later = record_.applied.begin(); target != record_.applied.end() && later != target; ++later) {
      Result<Release> undone = shared_.releases.load(self_.uid, *later);  // The list has digests of inputs too.
      if (!undone || *later == record_.current) continue;
      undone->interpret(rules_);
      undo(*undone);
    }
  }
  note_created_hooks(next);
  return added;
}

// A value that `next` has in common with the cluster, but not with the current release, comes from the chart's
// `lookup`.
void ApplicationPass::note_copied_values(const Release& next) {
  if (!next.looked_up || !current_) return;
  for (const Release::Item& hook : next.items) {
    if (!hook.id.holds_only_values() || !is_lasting_hook(hook, rules_)) continue;
    const Release::Item* current = item_with_id(*current_, hook.id);
    const Json object = hook.object(), before = current != nullptr ? current->object() : Json();
    const Json live = account_.get(hook.id).value_or(object);
    for (const auto& entry : json::object_or_empty(json::find(object, "data")).items())
      if (entry.value() == json::find(live, {"data", entry.key()}) &&
          entry.value() != json::find(before, {"data", entry.key()}))
        record_.copied_values[hook.id.key()][entry.key()] = shared_.releases.digest(json::dump(entry.value()));
  }
}

// Keeps those of the hooks that a stored release has, because a rollback may return to it.
void ApplicationPass::forget_copied_values(const Release& next) {
  Json kept;
  const auto keep_hooks_of = [&](const Release& release) {
    for (const Release::Item& item : release.items)
      if (const Json& values = json::find(record_.copied_values, item.id.key()); !values.is_null())
        kept[item.id.key()] = values;
  };
  keep_hooks_of(next);
  std::vector<std::string> stored = record_.applied;
  stored.insert(stored.end(), {record_.current, record_.healthy});
  for (const std::string& id : stored) {
    if (kept.size() == record_.copied_values.size()) return;
    const Result<Release> release = shared_.releases.load(self_.uid, id);
    if (release) keep_hooks_of(*release);
    else if (!release.error().is(Reason::kNotFound)) return;
  }
  record_.copied_values = std::move(kept);
}

// A ConfigMap or Secret stays after a rollback as in Helm, because it has no effect by itself.
void ApplicationPass::note_created_hooks(const Release& next) {
  std::vector<std::string>& keys = record_.created_hooks;
  for (const Release::Item& hook : next.items) {
    if (!is_lasting_hook(hook, rules_) || hook.id.holds_only_values()) continue;
    const Result<Json> live = account_.get(hook.id);
    const bool is_missing = live && live->is_null();
    if (is_missing || !current_ || item_with_id(*current_, hook.id) == nullptr) std::erase(keys, hook.id.key());
    if (is_missing) keys.push_back(hook.id.key());
  }
  if (std::ssize(keys) > kMostCreatedHooks) keys.erase(keys.begin(), keys.end() - kMostCreatedHooks);
}

// A rollback that is repeated keeps those that it has not restored yet.
void ApplicationPass::choose_hooks_to_restore(const Release& target, const Release& undone) {
  for (const Release::Item& hook : target.items)
    if (!record_.catches_up && std::ranges::count(record_.hooks_to_restore, hook.id.key()) == 0 &&
        rollback_restores_hook(hook, target, undone, rules_))
      record_.hooks_to_restore.push_back(hook.id.key());
}

// Adds the hooks that the Application has created, and that `target` lacks.
void ApplicationPass::choose_hooks_to_prune(const Release& target, const Release& undone, bool may_prune,
                                            std::vector<Record::Entry>& entries) {
  for (const Release::Item& hook : undone.items) {
    const auto is_entered = [&](const Record::Entry& entry) { return entry.id.key() == hook.id.key(); };
    if (std::ranges::count(record_.created_hooks, hook.id.key()) == 0 || record_.find(hook.id) != nullptr ||
        std::ranges::any_of(entries, is_entered) || item_with_id(target, hook.id) != nullptr ||
        !account_.owns(account_.get(hook.id).value_or(Json())))
      continue;
    if (may_prune && holds_no_data(hook.id))
      entries.push_back({.id = hook.id, .on_trial = true, .leaving = true, .reverted = true});
    else tell(true, "Kept", "the hook " + hook.id.text() + " stays after the rollback");
  }
}

void ApplicationPass::roll_back_hooks() {
  for (const Release::Item& hook : current_->items) {
    if (std::ranges::count(record_.hooks_to_restore, hook.id.key()) == 0) continue;
    if (const Status restored = roll_back_hook(hook)) std::erase(record_.hooks_to_restore, hook.id.key());
    else findings_.unrestored.push_back(hook.id.text() + ": " + trouble(restored.error()).message);
  }
}

Status ApplicationPass::roll_back_hook(Release::Item hook) {
  Json live = TRY(account_.get(hook.id)), object = hook.object();
  if ((live.is_null() && !is_safe_to_recreate(hook.id)) || is_exempt_from_updates(object, live)) return {};
  TRY(account_.check_claim(live));
  for (const auto& entry : json::object_or_empty(json::find(live, "data")).items())
    if (json::str(record_.copied_values, {hook.id.key(), entry.key()}) ==
        shared_.releases.digest(json::dump(entry.value())))
      object["data"][entry.key()] = entry.value();
  hook.text = json::dump(object);
  if (!live.is_null() && !is_being_deleted(live)) {
    const Result<Json> applied = apply_lasting_hook(hook, live, /*dry_run=*/false);
    if (applied) return {};
    const bool was_rerun = runs_at_upgrade(hook) && !rules_.updates_install_hooks;
    if (!applied.error().is(Reason::kInvalid) || !may_replace_hook(hook, live, was_rerun)) return applied.error();
    TRY(account_.try_to_create(std::move(object), current_->secretive));
    TRY(account_.remove(live));
    live = TRY(account_.get(hook.id));
  }
  if (!live.is_null()) return Error(Reason::kConflict, "it is being deleted");
  TRY(apply_lasting_hook(hook, live, /*dry_run=*/false));
  return {};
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

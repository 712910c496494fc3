#include <algorithm>
#include <tuple>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/health_expressions.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/pending_restart.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/restore/earlier_releases.h"
#include "delivery/gitops/restore/saved_release.h"
#include "kube/health/cause.h"
#include "kube/health/reasons.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr size_t kLongestHealthMessage = 400;
constexpr MonoTime kWhenItGoesOn = MonoTime::max();  // after a pause, the time of a step begins anew

std::string namespace_to_create(const Json& spec) {
  return json::boolean(spec, "createNamespace") ? json::str(spec, "targetNamespace") : "";
}

bool has_step_after(const std::vector<ReleaseStep>& steps, size_t index, ReleaseStep::Kind kind) {
  return std::any_of(steps.begin() + index + 1, steps.end(),
                     [&](const ReleaseStep& step) { return step.kind == kind; });
}

bool is_unsealed_from(const Json& object, const Json& owner) {
  for (const auto& sealed : json::object_or_empty(json::find(owner, {"spec", "encryptedData"})).items())
    if (!json::find(object, "data").contains(sealed.key())) return false;
  for (const char* without_owner :
       {"sealedsecrets.bitnami.com/skip-set-owner-references", "sealedsecrets.bitnami.com/patch"})
    if (annotation_in(object, without_owner) == "true") return true;
  return std::ranges::any_of(json::list_of(json::find(object, "metadata"), "ownerReferences"),
                             [&](const Json& reference) {
                               return json::str(reference, "uid") == json::str(owner, {"metadata", "uid"});
                             });
}

void keep_worse(Health& worst, const Health& other) {
  const auto rank = [](const Health& health) {
    return std::tuple(health.state, health.final, !health.has_no_timeout, !health.reason.empty());
  };
  if (rank(other) > rank(worst)) worst = other;
}

}  // namespace

std::vector<ReleaseStep> ApplicationPass::current_steps() const {
  return steps_of(*current_, record_.occasion_of_hooks(), rules_named(record_.tool));
}

// Holds what the steps that are done have made, and goes on with the others.
Status ApplicationPass::walk() {
  if (TRY(yields_to_restore())) return {};
  const std::vector<ReleaseStep> steps = current_steps();
  const bool is_undoing = record_.is_rolling_back() && record_.step < steps.size();
  account_.use_release(*current_, record_.occasion, record_.rewritten, is_undoing);
  if (findings_.suspended) memory_.step_since = kWhenItGoesOn;
  else if (is_undoing) roll_back_admission();
  if (!findings_.suspended && record_.is_rolling_back()) roll_back_hooks();
  for (size_t i = 0; i < steps.size(); ++i) {
    if (i != record_.step || findings_.suspended) {
      if (steps[i].kind == ReleaseStep::kWave)
        for (const Release::Item* item : steps[i].items) hold(*item, i < record_.step);
      if (steps[i].kind == ReleaseStep::kHook && i < record_.step && updates_in_place(*steps[i].items[0]))
        observe_lasting_hook(*steps[i].items[0]);
      continue;
    }
    Health health = TRY(take_step(steps));
    if (health.state == Health::kHealthy && i + 1 == steps_before_restore(*current_)) health = await_restore();
    if (health.state != Health::kHealthy && !health.final) start_hooks_beside(steps);
    // A rollback brings back all that it can.
    const bool skips_failure =
        record_.skips_failures() || (record_.healthy.empty() && is_turned_rollback_hook(*current_, steps[i]));
    if (health.state == Health::kHealthy || (health.final && skips_failure)) {
      if (health.final && steps[i].kind == ReleaseStep::kHook) record_.failed_rollback_hook = health.message;
      ++record_.step;
      if (!record_.has_returned()) record_.forget_failure();
    } else if (health.final && TRY(fail(steps, health))) {
      return walk();
    } else {
      findings_.waits_for = health.message;
    }
  }
  if (record_.step < steps.size()) {
    prune_blockers();
    return {};
  }
  record_.complete(*current_);
  status_["healthyRevision"] = json::str(status_, "appliedRevision");
  observe_other_hooks(steps);
  observe_named_objects();
  if (!findings_.suspended) findings_.waits_for = prune();
  observe_undone_children();
  return {};
}

bool ApplicationPass::hook_is_running() const {
  if (!current_ || record_.failed == record_.current) return false;
  const std::vector<ReleaseStep> steps = current_steps();
  return record_.step < steps.size() && steps[record_.step].kind == ReleaseStep::kHook;
}

// Requires hook_is_running().
bool ApplicationPass::replaces_running_hook(const Release& next) const {
  const std::string key = current_steps()[record_.step].items[0]->id.key();
  return std::ranges::any_of(next.items, [&](const Release::Item& item) { return item.id.key() == key; });
}

// Whether the objects of the current wave have to become healthy before the next step.
bool ApplicationPass::waits_for_health(const std::vector<ReleaseStep>& steps) const {
  if (has_step_after(steps, record_.step, ReleaseStep::kWave)) return !record_.skips_failures();
  if (rules_.waits == ToolRules::Wait::kAlways || steps[record_.step].restores) return true;
  if (rules_.waits == ToolRules::Wait::kAfterHooks && record_.step + 1 == steps.size()) return true;
  const bool has_crds = record_.step == 0;
  return (has_crds || rules_.waits == ToolRules::Wait::kBeforeHooks) &&
         has_step_after(steps, record_.step, ReleaseStep::kHook);
}

// Healthy: it is done. Final: it has failed, or its time is up.
Result<Health> ApplicationPass::take_step(const std::vector<ReleaseStep>& steps) {
  const ReleaseStep& step = steps[record_.step];
  if (const auto here = std::pair(record_.run, record_.step); memory_.step != here) {
    memory_.step = here;
    memory_.step_since = now_;
    memory_.written.clear();
    memory_.checked_for_unknown_fields.clear();
  }
  if (memory_.step_since == kWhenItGoesOn) memory_.step_since = now_;
  Health health;
  if (step.kind == ReleaseStep::kWave) {
    health = record_.occasion == "delete" ? remove_objects() : apply_wave(steps);
  } else {
    const bool is_new = static_cast<int64_t>(record_.step) != json::integer(saved_status_, {"progress", "step"});
    if (is_new) TRY(save());  // or a hook that has ended and is gone would run again after a crash
    if (step.kind == ReleaseStep::kHook) {
      if (!is_new && findings_.obstacle == "HookRunning" && !running_hook_exists()) {
        health = {Health::kProgressing, "its hook was deleted"};
      } else if (!TRY(is_disabled_hook(steps))) {
        health = run_hook_of_step(*step.items[0], record_.step);
        report_ignored_fields(step);
      }
    } else if (Status cleared = clear_hooks(step, true); !cleared) {
      health = trouble(cleared.error());
    } else if (rules_.waits == ToolRules::Wait::kAfterHooks && record_.step + 1 == steps.size()) {
      health = health_after_hooks();
    }
  }
  return limit_by_timeout(std::move(health));
}

// The rehearsal cannot tell, because an earlier step may install or upgrade the CRDs.
void ApplicationPass::report_ignored_fields(const ReleaseStep& step) {
  std::vector<std::string> fields;
  for (const Release::Item* item : step.items)
    if (account_.serves(item->id) && memory_.checked_for_unknown_fields.insert(item->id.key()).second)
      for (const std::string& path : account_.ignored_fields(*item)) fields.push_back(item->id.text() + " " + path);
  if (!fields.empty()) tell(true, "UnknownFields", "unknown fields are ignored: " + join(fields, ", "));
}

// The worst that this pass has seen of the objects of the earlier steps.
Health ApplicationPass::health_after_hooks() const {
  Health worst;
  for (const Record::Entry& entry : record_.objects) {
    const auto found = unhealthy_.find(entry.id.key());
    if (found == unhealthy_.end() || entry.excused || entry.unrestored) continue;
    Health health = found->second;
    health.message = entry.id.text() + ": " + health.message;
    keep_worse(worst, health);
  }
  return worst;
}

Health ApplicationPass::limit_by_timeout(Health health) {
  timed_out_ = false;
  if (health.state == Health::kPaused || health.has_no_timeout) memory_.step_since = kWhenItGoesOn;
  if (health.state <= Health::kPaused || health.has_no_timeout || health.final) return health;
  const bool has_own = record_.occasion == "install" && spec_.contains("installTimeout");
  const std::string timeout = json::str(spec_, has_own ? "installTimeout" : "timeout");
  const auto left = memory_.step_since + parse_duration(timeout).value_or(timeout_of(spec_)) - now_;
  timed_out_ = left.count() <= 0;
  if (timed_out_) return Health{Health::kDegraded, "after " + timeout + ": " + health.message, true, health.reason};
  again_in(left);
  return health;
}

Health ApplicationPass::apply_wave(const std::vector<ReleaseStep>& steps) {
  const ReleaseStep& step = steps[record_.step];
  const bool rolls_back = record_.is_rolling_back(), waits = waits_for_health(steps);
  if (Status made = account_.ensure_namespace(namespace_to_create(spec_)); !made && !rolls_back) {
    for (const Release::Item* item : step.items) note_unapplied(item->id);
    return trouble(made.error());
  }
  Health worst;
  bool all_written = true;
  for (const Release::Item* item : step.items) {
    const Applied applied = apply_item(*item);
    const Health health = observe(item->id, applied.health);
    all_written = all_written && applied.is_written;
    const bool restores_volumes = step.restores && health.has_no_timeout;
    const bool must_be_written = !rolls_back || (record_.catches_up && item->id.is("batch", "Job"));
    const bool blocks = applied.is_written ? (waits && applied.is_awaited) || restores_volumes : must_be_written;
    const bool is_awaited = blocks && health.state != Health::kHealthy && !record_.excuses(item->id);
    if (is_awaited) keep_worse(worst, health);
    // In a rollback, the child's own webhook may be what rejects the write.
    if (record_.latest != record_.current || (!applied.is_written && !rolls_back)) continue;
    intent_.unapplied.erase(item->id.key());
    if (is_awaited && defines_application(item->id)) intent_.awaited.insert(item->id.key());
  }
  report_ignored_fields(step);
  const bool prunes = rolls_back || (rules_.prunes_before_waiting && all_written);
  // The wave of Namespaces and CRDs comes before the hooks, even if no other wave follows.
  if (!prunes || record_.step == 0 || step.restores || has_step_after(steps, record_.step, ReleaseStep::kWave))
    return worst;
  const std::string delay =
      prune([&](const Json& live) { return rolls_back || !has_sync_option(live, "PruneLast=true"); });
  if (delay.empty() || worst.state != Health::kHealthy) return worst;
  return {.state = Health::kProgressing, .message = delay, .has_no_timeout = true};
}

ApplicationPass::Applied ApplicationPass::apply_item(const Release::Item& item) {
  if (const std::optional<Health> result = result_of_deleted_job(item, false)) return {*result, true};
  const std::string key = item.id.key();
  // What was written in this step and differs again has drifted.
  const bool again = memory_.written.contains(key);
  const milliseconds pause = again ? memory_.repairs.left(key, now_) : milliseconds(0);
  const bool mend = !again || (pause.count() == 0 && repairs_drift());
  if (pause.count() > 0) again_in(pause);
  const Result<Comparison> found = restores_edits() ? compare_keeping_edits(item, mend) : compare_item(item, mend);
  if (!found) {
    note_unapplied(item.id);
    const bool is_blocked = awaits_service_address(account_, application_, *current_, item, found.error());
    if (is_blocked) blocked_services_.push_back(item.object());
    const Error error = is_blocked ? Error(Reason::kConflict, found.error().message) : found.error();
    note_rollback_of(item.id, error);
    return {account_.get(item.id) ? trouble(error) : failed_read(error)};
  }
  note_rollback_of(item.id, found);
  if (found->contest != Comparison::kUncontested) note_contested(item.id, *found);
  if (!found->takeover.empty()) tell(false, "TakenOver", item.id.text() + " " + found->takeover);
  if (found->verdict == Comparison::kToReplace) {
    record_.replaced.insert(key);
    return {{Health::kProgressing, "it is being replaced"}};
  }
  if (mend && record_.rewritten.contains(key)) record_.rewritten.erase(key);
  if (found->live.is_null()) {
    if (json::str(spec_, "drift") != "Repair" && memory_.written.erase(key) > 0) retry_ = true;
    return {{Health::kMissing, "it does not exist"}};
  }
  if (mend && found->verdict != Comparison::kSame && !memory_.written.insert(key).second)
    memory_.repairs.next(key, now_);
  Health health = has_relevant_health(item) ? counted_health(item.id, health_of_live(found->live)) : Health();
  // What was broken before may be cured by the other objects. Without a timeout, that wait would not end.
  health.final = health.final && (memory_.written.contains(key) || health.has_no_timeout || item.id.is("batch", "Job"));
  if (health.reason == health::reason::kUnschedulable && is_long_running_workload(item.id))
    if (const Record::Entry* entry = record_.find(item.id); entry != nullptr && entry->on_trial)
      unschedulable_workloads_.push_back(found->live);
  // An object that is still being deleted has to be created again.
  const bool is_deleting = is_being_deleted(found->live);
  // The bundles of Rancher Fleet are independent: one that fails does not roll back the others.
  return {health, !is_deleting, !json::boolean(found->live, {"spec", "fleet", "bundle"})};
}

// Flux and Argo CD would apply the two definitions in turn, so neither fails. Here only the owner's is applied.
void ApplicationPass::note_contested(const ObjectId& id, const Comparison& found) {
  const std::string owner = annotation_in(found.live, kApplicationMark);
  const std::string why =
      found.contest == Comparison::kSpared
          ? "it has fields that this definition would drop; to replace it, apply it with kubectl"
          : "the Application " + owner + " owns it and defines it differently; remove one definition";
  note_difference(drift_, id, found);
  findings_.contested = id.text() + ": " + why;
  if (found.contest != Comparison::kShared) return;
  // In Flux too, a Kustomization's definition lasts, because the HelmRelease does not correct drift.
  const Json other = account_.neighbour(applications_gvr(), api::split_key(owner).second).value_or(Json());
  if (rules_.name == "HelmRelease" && json::str(spec_, "drift") != "Repair" && rules_of(other).name == "Kustomization")
    return;
  observe_uncounted(id, {.state = Health::kDegraded, .message = why, .reason = "SharedObject"});
}

bool ApplicationPass::repairs_drift() const {
  return (asked_ && !request_.starts_with(kSyncRetry)) || json::str(spec_, "drift") == "Repair";
}

// `reached`: its step is done; else it is only looked at.
void ApplicationPass::hold(const Release::Item& item, bool reached) {
  if (const std::optional<Health> result = result_of_deleted_job(item, reached)) {
    observe(item.id, *result);
    return;
  }
  const std::string key = item.id.key();
  const Record::Entry* entry = record_.is_rolling_back() ? record_.find(item.id) : nullptr;
  const bool unrestored = entry != nullptr && entry->unrestored;
  const bool repairs = reached && !findings_.suspended && (unrestored || repairs_drift());
  const milliseconds pause = asked_ || unrestored ? milliseconds(0) : memory_.repairs.left(key, now_);
  bool mend = repairs && pause.count() == 0;
  const Status housed = mend ? account_.ensure_namespace(namespace_to_create(spec_)) : Status();
  Result<Comparison> found = housed ? compare_item(item, mend) : housed.error();
  // A shared object that its owner has given up has not drifted: this definition has never been applied.
  const bool inherits = found && found->verdict == Comparison::kChanged && rules_.shares_objects &&
                        !account_.owns(found->live) && !annotation_in(found->live, kApplicationMark).empty();
  if (inherits && reached && !repairs && pause.count() == 0 && !findings_.suspended &&
      !json::boolean(spec_, "manual")) {
    mend = true;
    found = compare_item(item, mend);
  }
  if (found && found->contest != Comparison::kUncontested) note_contested(item.id, *found);
  if (unrestored && mend) note_rollback_of(item.id, found);
  if (!reached && (!found || found->verdict != Comparison::kSame)) note_unapplied(item.id);
  if (!found) {
    note_difference(drift_, item.id, "Changed");
    if (reached) observe(item.id, account_.get(item.id) ? trouble(found.error()) : failed_read(found.error()));
    return;
  }
  if (found->verdict != Comparison::kSame && mend) {
    memory_.repairs.next(key, now_);
    const std::string what =
        found->fields.empty() ? " is being recreated" : " differed in " + json::str(found->fields[0], "path");
    tell(false, "DriftRepaired", item.id.text() + what);
  } else if (found->verdict != Comparison::kSame) {
    note_difference(drift_, item.id, *found);
    if (repairs && pause.count() > 0) again_in(pause);
  }
  if (!found->live.is_null() && has_relevant_health(item))
    observe(item.id, counted_health(item.id, health_of_live(found->live)));
  else if (found->live.is_null() && reached) observe(item.id, {Health::kMissing, "it does not exist"});
  else if (found->live.is_null()) unhealthy_[key] = {Health::kMissing, "it is waiting for an earlier sync wave"};
}

// A child that the release itself suspends would never become ready, and a rollback would resume it.
bool ApplicationPass::has_relevant_health(const Release::Item& item) const {
  const bool suspends_child = rules_.name == ToolRules().name && defines_application(item.id) &&
                              json::boolean(item.object(), {"spec", "suspend"});
  return !suspends_child && !account_.is_itself(item.id);
}

Health ApplicationPass::health_of_live(const Json& live) {
  if (const std::optional<Health> custom = health_by_expressions(spec_, live)) return *custom;
  Health found = with_pod_faults(live, result_of_job(live).value_or(health_of(live)));
  if (found.state != Health::kHealthy || health::is_ignored(live)) return found;
  if (const std::optional<Health> restart = pending_restart(live, account_)) return *restart;
  // Only Argo CD waits for these. With the other tools, a later step may install the operator or the StorageClass.
  Health doubt = health_by_operator(live);
  const ObjectId id = ObjectId::of(live);
  // Its controller may be set to write no status.
  if (doubt.state == Health::kProgressing && id.kind == "SealedSecret" &&
      is_unsealed_from(account_.get({"v1", "Secret", id.ns, id.name}).value_or(Json()), live))
    return found;
  if (doubt.state != Health::kHealthy && rules_.name == "ArgoCD") return doubt;
  if (id.is("", "PersistentVolumeClaim") && json::str(live, {"status", "phase"}) == "Pending") {
    const ObjectId storage{"storage.k8s.io/v1", "StorageClass", "", json::str(live, {"spec", "storageClassName"})};
    if (!storage.name.empty() && account_.neighbour(storage).value_or(Json()).is_null())
      doubt = {Health::kProgressing, "it is not bound, and there is no " + storage.text()};
  }
  if (doubt.state != Health::kHealthy && (!spec_.contains("waitFor") || rules_.reports_health_beyond_wait_for)) {
    doubt.message = id.text() + ": " + shortened(doubt.message, kLongestHealthMessage);
    keep_worse(uncounted_health_, doubt);
  }
  return found;
}

// Whatever waitFor says, other objects cannot be applied before a Namespace or CRD is there, or before a BackupSchedule
// has restored their volumes. With disableWaitForJobs, a Job may run for any time.
Health ApplicationPass::counted_health(const ObjectId& id, Health health) {
  if (record_.skips_wait_for_jobs && id.is("batch", "Job"))
    health.has_no_timeout = health.state == Health::kProgressing && health.reason.empty();
  else if (!spec_.contains("waitFor") || id.is_foundation() || id.is("skerry.io", "BackupSchedule")) return health;
  if (rules_.reports_health_beyond_wait_for && health.state > Health::kPaused) observe_uncounted(id, health);
  return {};
}

void ApplicationPass::observe_named_objects() {
  for (const Json& entry : json::list_of(spec_, "waitFor")) {
    ObjectId id = ObjectId::from_entry(entry);
    if (id.ns.empty()) id.ns = json::str(spec_, "targetNamespace", self_.ns);
    retry_ |= !account_.serves(id);  // nothing is watched that would tell of its CRD
    const Result<Json> live = account_.get(id);
    observe(id, !live             ? failed_read(live.error())
                : live->is_null() ? recorded_job_result(id).value_or(Health{Health::kProgressing, "it does not exist"})
                                  : health_of_live(*live));
  }
}

Health ApplicationPass::trouble(const Error& error) {
  retry_ = true;
  const bool lasting = error.is(Reason::kInvalid) || error.is(Reason::kBadRequest);
  return {lasting ? Health::kDegraded : Health::kProgressing, error.message, lasting};
}

Health ApplicationPass::failed_read(const Error& error) {
  const Health health = trouble(error);
  return health.final ? health : Health{Health::kUnknown, error.message, false, health::reason::kNotChecked};
}

// Notes it for the status, and gives it back with the object's name.
Health ApplicationPass::note_health(const ObjectId& id, Health health) {
  health.message = shortened(health.message, kLongestHealthMessage);
  unhealthy_[id.key()] = health;
  health.message = id.text() + ": " + health.message;
  return health;
}

// It counts for the Application's health, but not for the Ready condition.
void ApplicationPass::observe_uncounted(const ObjectId& id, Health health) {
  keep_worse(uncounted_health_, note_health(id, std::move(health)));
}

// As note_health(), and it counts for the Ready condition.
Health ApplicationPass::observe(const ObjectId& id, Health health) {
  if (health.state == Health::kHealthy) return health;
  health = note_health(id, std::move(health));
  keep_worse(findings_.health, health);
  return health;
}

}  // namespace skerry::gitops

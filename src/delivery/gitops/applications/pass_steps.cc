#include <tuple>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "lib/base/duration.h"

namespace skerry::gitops {
namespace {

constexpr char kJobLifetime[] = "ttlSecondsAfterFinished";
constexpr size_t kLongestHealthMessage = 400;
constexpr MonoTime kWhenItGoesOn = MonoTime::max();  // after a pause, the time of a step begins anew

bool vanishes_when_done(const Release::Item& item) {
  return item.id.is("batch", "Job") && json::find(item.object(), {"spec", kJobLifetime}).is_number();
}

std::string namespace_to_create(const Json& spec) {
  return json::boolean(spec, "createNamespace") ? json::str(spec, "targetNamespace") : "";
}

// Argo CD waits only between waves and before hooks, and Rancher Fleet only with helm.atomic.
bool ends_when_applied(const Json& spec) {
  return spec.contains("argoCD") || (json::boolean(spec, {"fleet", "bundle"}) && !json::boolean(spec, "rollback"));
}

void keep_worse(Health& worst, const Health& other) {
  const auto rank = [](const Health& health) {
    return std::tuple(health.state, health.final, !health.has_no_timeout, !health.reason.empty());
  };
  if (rank(other) > rank(worst)) worst = other;
}

}  // namespace

// Holds what the steps that are done have made, and goes on with the others.
Status ApplicationPass::walk() {
  const std::vector<ReleaseStep> steps = steps_of(*current_, record_.occasion);
  if (findings_.suspended) memory_.step_since = kWhenItGoesOn;
  for (size_t i = 0; i < steps.size(); ++i) {
    if (i != record_.step || findings_.suspended) {
      if (steps[i].kind == ReleaseStep::kWave)
        for (const Release::Item* item : steps[i].items) hold(*item, i < record_.step);
      continue;
    }
    skips_health_ = i + 1 == steps.size() && ends_when_applied(spec_);
    Health health = TRY(take_step(steps[i]));
    if (health.state == Health::kHealthy && steps[i].restores && awaits_rendering_after_restore())
      health = {Health::kProgressing, "its chart has to look up what was restored"};
    if (health.state != Health::kHealthy && !health.final) start_hooks_beside(steps);
    // A return brings back all that it can.
    if (health.state == Health::kHealthy || (health.final && record_.occasion == "rollback")) {
      ++record_.step;
      if (!record_.has_returned()) record_.forget_failure();
    } else if (health.final && TRY(fail(steps[i], health))) {
      return walk();
    } else {
      findings_.waits_for = health.message;
    }
  }
  if (record_.step < steps.size()) return {};
  record_.healthy = record_.current;
  status_["healthyRevision"] = json::str(status_, "appliedRevision");
  observe_named_objects();
  if (!findings_.suspended) prune();
  return {};
}

// A chart that was rendered before the restore has generated new passwords, which the restored data does not know.
bool ApplicationPass::awaits_rendering_after_restore() {
  if (!current_->looked_up || !record_.healthy.empty()) return false;
  if (std::exchange(memory_.rendered_after_restore, true)) return !latest_ || record_.latest != record_.current;
  memory_.rendered_for = record_.inputs = "";
  again_in(milliseconds(1));
  return true;
}

bool ApplicationPass::hook_is_running() const {
  if (!current_ || record_.failed == record_.current) return false;
  const std::vector<ReleaseStep> steps = steps_of(*current_, record_.occasion);
  return record_.step < steps.size() && steps[record_.step].kind == ReleaseStep::kHook;
}

// Healthy: it is done. Final: it has failed, or its time is up.
Result<Health> ApplicationPass::take_step(const ReleaseStep& step) {
  if (const auto here = std::pair(record_.run, record_.step); memory_.step != here) {
    memory_.step = here;
    memory_.step_since = now_;
    memory_.written.clear();
  }
  if (memory_.step_since == kWhenItGoesOn) memory_.step_since = now_;
  Health health;
  if (step.kind == ReleaseStep::kWave) {
    health = record_.occasion == "delete" ? remove_objects() : apply_wave(step);
  } else {
    if (static_cast<int64_t>(record_.step) != json::integer(saved_status_, {"progress", "step"}))
      TRY(save());  // or a hook that has ended and is gone would run again after a crash
    if (step.kind == ReleaseStep::kHook) {
      health = run_hook_of_step(*step.items[0], record_.step);
    } else if (Status cleared = clear_hooks(step, true); !cleared) {
      health = trouble(cleared.error());
    }
  }
  if (health.state == Health::kPaused || health.has_no_timeout) memory_.step_since = kWhenItGoesOn;
  if (health.state <= Health::kPaused || health.has_no_timeout || health.final) return health;
  const std::string timeout = json::str(spec_, "timeout");
  const auto left = memory_.step_since + parse_duration(timeout).value_or(seconds(300)) - now_;
  if (left.count() <= 0)
    return Health{Health::kDegraded, "after " + timeout + ": " + health.message, true, health.reason};
  again_in(left);
  return health;
}

Health ApplicationPass::apply_wave(const ReleaseStep& step) {
  if (Status made = account_.ensure_namespace(namespace_to_create(spec_)); !made) {
    for (const Release::Item* item : step.items) note_unapplied(item->id);
    return trouble(made.error());
  }
  Health worst;
  for (const Release::Item* item : step.items) {
    const std::string key = item->id.key();
    // What was written in this step and differs again has drifted.
    const bool again = memory_.written.contains(key);
    const milliseconds pause = again ? memory_.repairs.left(key, now_) : milliseconds(0);
    const bool mend = !again || (pause.count() == 0 && !vanishes_when_done(*item));
    if (pause.count() > 0) again_in(pause);
    const Result<Comparison> found = account_.compare(*item, current_->secretive, mend);
    if (!found) note_unapplied(item->id);
    else if (!found->takeover.empty()) tell(false, "TakenOver", item->id.text() + " " + found->takeover);
    Health health;
    if (!found) {
      health = trouble(found.error());
    } else if (found->verdict == Comparison::kToReplace) {
      health = {Health::kProgressing, "it is being replaced"};
    } else if (found->live.is_null()) {
      if (!vanishes_when_done(*item)) health = {Health::kMissing, "it does not exist"};
    } else {
      if (mend && found->verdict != Comparison::kSame && !memory_.written.insert(key).second)
        memory_.repairs.next(key, now_);
      if (!account_.is_itself(item->id)) health = health_that_counts(found->live);
      // What was broken before may be cured by the other objects. Without a timeout, that wait would not end.
      health.final = health.final && (memory_.written.contains(key) || health.has_no_timeout);
    }
    health = observe(item->id, health);
    // The bundles of Rancher Fleet are independent: one that fails does not roll back the others.
    const bool applied = found && found->verdict != Comparison::kToReplace && !found->live.is_null();
    if (applied && (skips_health_ || json::boolean(found->live, {"spec", "fleet", "bundle"}))) continue;
    if (health.state != Health::kHealthy && !record_.excuses(item->id)) keep_worse(worst, health);
  }
  return worst;
}

// True if the return to the last healthy release has begun. Else the step is still waited for.
Result<bool> ApplicationPass::fail(const ReleaseStep& step, const Health& why) {
  if (record_.failed != record_.current) {
    record_.failed = record_.current;
    record_.failure = why.message;
    record_.cause = why.reason;
    record_.failed_run = record_.run;
    record_.failure_step = 0;
    if (step.kind == ReleaseStep::kHook) {
      TRY(save());
      if (Status cleared = clear_hooks(step, false); !cleared) tell(true, "HookNotRemoved", cleared.error().message);
    }
  }
  findings_.health.state = Health::kDegraded;
  if (!json::boolean(spec_, "rollback") || record_.healthy == record_.current) return false;
  Result<Release> healthy = shared_.releases.load(self_.uid, record_.healthy);
  if (!healthy) return false;
  status_["appliedRevision"] = json::str(status_, "healthyRevision");
  findings_.health = {};
  unhealthy_.clear();
  drift_.clear();
  again_in(milliseconds(1));  // for what differs from the Source now
  TRY(begin(record_.healthy, std::move(*healthy), "rollback", {}));
  return true;
}

// `reached`: its step is done; else it is only looked at.
void ApplicationPass::hold(const Release::Item& item, bool reached) {
  const std::string key = item.id.key();
  const bool repairs = reached && !findings_.suspended && (asked_ || json::str(spec_, "drift") == "Repair");
  const milliseconds pause = asked_ ? milliseconds(0) : memory_.repairs.left(key, now_);
  const bool transient = reached && vanishes_when_done(item), mend = repairs && pause.count() == 0 && !transient;
  const Status housed = mend ? account_.ensure_namespace(namespace_to_create(spec_)) : Status();
  const Result<Comparison> found = housed ? account_.compare(item, current_->secretive, mend) : housed.error();
  if (!reached && (!found || found->verdict != Comparison::kSame)) note_unapplied(item.id);
  if (!found) {
    note_difference(drift_, item.id, "Changed");
    if (reached) observe(item.id, trouble(found.error()));
    return;
  }
  if (transient && found->live.is_null()) return;
  if (found->verdict != Comparison::kSame && mend) {
    memory_.repairs.next(key, now_);
    const std::string what =
        found->fields.empty() ? " is being recreated" : " differed in " + json::str(found->fields[0], "path");
    tell(false, "DriftRepaired", item.id.text() + what);
  } else if (found->verdict != Comparison::kSame) {
    note_difference(drift_, item.id, *found);
    if (repairs && pause.count() > 0) again_in(pause);
  }
  if (!found->live.is_null() && !account_.is_itself(item.id)) observe(item.id, health_that_counts(found->live));
  else if (found->live.is_null() && reached) observe(item.id, {Health::kMissing, "it does not exist"});
  else if (found->live.is_null()) unhealthy_[key] = {Health::kMissing, "it is waiting for an earlier sync wave"};
}

// Whatever waitFor says, other objects cannot be applied before a Namespace or CRD is there, or before a BackupSchedule
// has restored their volumes.
Health ApplicationPass::health_that_counts(const Json& live) {
  const ObjectId id = ObjectId::of(live);
  if (spec_.contains("waitFor") && !id.is_foundation() && !id.is("skerry.io", "BackupSchedule")) return {};
  return with_pod_faults(live, health_of(live));
}

void ApplicationPass::observe_named_objects() {
  for (const Json& entry : json::list_of(spec_, "waitFor")) {
    ObjectId id = ObjectId::from_entry(entry);
    if (id.ns.empty()) id.ns = json::str(spec_, "targetNamespace", self_.ns);
    retry_ |= !account_.serves(id);  // nothing is watched that would tell of its CRD
    const Result<Json> live = account_.get(id);
    observe(id, !live             ? trouble(live.error())
                : live->is_null() ? Health{Health::kProgressing, "it does not exist"}
                                  : with_pod_faults(*live, health_of(*live)));
  }
}

Health ApplicationPass::trouble(const Error& error) {
  retry_ = true;
  const bool lasting = error.is(Reason::kInvalid) || error.is(Reason::kBadRequest);
  return {lasting ? Health::kDegraded : Health::kProgressing, error.message, lasting};
}

// Notes it for the status, and gives it back with the object's name.
Health ApplicationPass::observe(const ObjectId& id, Health health) {
  if (health.state == Health::kHealthy) return health;
  health.message = shortened(health.message, kLongestHealthMessage);
  unhealthy_[id.key()] = health;
  health.message = id.text() + ": " + health.message;
  keep_worse(findings_.health, health);
  return health;
}

}  // namespace skerry::gitops

// What follows a failure: retries, and the rollback that an Application begins itself or is told to make.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/retry.h"

namespace skerry::gitops {

// True if the rollback to the last healthy release has begun. Otherwise the step is still waited for.
Result<bool> ApplicationPass::fail(const std::vector<ReleaseStep>& steps, const Health& why) {
  const bool is_hook = steps[record_.step].kind == ReleaseStep::kHook;
  const bool rolls_back = json::boolean(spec_, "rollback") && !record_.healthy.empty();
  const bool is_new = record_.failed != record_.current;
  // A step that has only timed out may still succeed, and a retry would delete a hook that is running.
  if (record_.retry_at.empty() && !record_.tool.empty() &&
      (!timed_out_ || (rolls_back && (!is_hook || !unstarted_hook().is_null()))))
    schedule_retry();
  findings_.health.state = Health::kDegraded;
  if (is_new) {
    record_.failed = record_.current;
    record_.failure = why.message;
    record_.cause = why.reason;
    record_.failed_run = record_.run;
    record_.failure_step = 0;
    if (is_hook) {
      TRY(save());
      clear_hooks_after_failure(steps);
    }
  }
  if (!rolls_back || record_.healthy == record_.current) return false;
  Result<Release> healthy = shared_.releases.load(self_.uid, record_.healthy);
  if (!healthy) return false;
  status_["appliedRevision"] = json::str(status_, "healthyRevision");
  findings_.health = uncounted_health_ = {};
  findings_.unpruned.clear();
  findings_.deferred.clear();
  status_.erase("pruneToken");
  unhealthy_.clear();
  drift_.clear();
  again_in(milliseconds(1));  // for what differs from the Source now
  remove_unstarted_hook();
  record_.catches_up = false;
  announce_rollback_to(*healthy);
  TRY(begin(record_.healthy, std::move(*healthy), "rollback", {}));
  return true;
}

// The children are about to get settings that are older than their files.
void ApplicationPass::announce_rollback_to(const Release& healthy) {
  std::set<std::string_view> unchanged;
  for (const Release::Item& item : healthy.items) unchanged.insert(item.text);
  for (const Release::Item& item : current_->items)
    if (item.hooks.empty() && !unchanged.contains(item.text)) note_unapplied(item.id);
  intent_.awaited.clear();
  publish_intent(true);
}

void ApplicationPass::schedule_retry() {
  const auto delay = retry_delay(json::find(spec_, "retry"), record_.healthy.empty(), record_.retries);
  if (!delay) return;
  record_.retry_at = format_rfc3339(shared_.context.clock.now() + *delay, 3);
  again_in(*delay);
}

bool ApplicationPass::retry_is_due() {
  const auto due = parse_rfc3339(record_.retry_at);
  const auto delay = retry_delay(json::find(spec_, "retry"), record_.healthy.empty(), record_.retries);
  if (!due || !delay || record_.latest != record_.failed || findings_.suspended) return false;
  // More than the whole delay is left if the clock was set back.
  if (const auto left = *due - shared_.context.clock.now(); left.count() > 0 && left <= *delay) {
    again_in(left);
    return false;
  }
  const bool is_rolling_back = record_.has_returned() && current_ && record_.step < current_steps().size();
  if (!is_rolling_back && record_.failed_run == 0) return true;
  again_in(*delay);
  return false;
}

// As in Helm, a rollback uses the stored objects. Rendered again, a chart would see another revision and time.
std::optional<Release> ApplicationPass::release_to_roll_back_to(const Inputs& inputs, const tree::Tree& files) {
  if (record_.applied.empty() || (!hub_rolls_back() && !parent_rolls_back())) return std::nullopt;
  for (const std::string& id : record_.applied) {
    Result<Release> release = shared_.releases.load(self_.uid, id);
    if (release && id != record_.latest &&
        json::str(release->provenance, "inputs") == tree::digest_of(inputs.text(files, release->files)))
      return std::move(*release);
  }
  return std::nullopt;
}

// Whether the newest release undoes a change, because the hub or the Application that defines this one rolls back.
// Both stay in that state until the next commit, and a change of values in that time is still an upgrade.
bool ApplicationPass::is_told_to_roll_back(const std::string& rollbacks_of_settings) {
  if (!rollbacks_of_settings.empty() && rollbacks_of_settings != record_.followed_rollbacks) return true;
  const bool was_applied = record_.has_applied_latest();
  if (hub_rolls_back())
    return was_applied || (has_files_from_hub() && memory_.revision != json::str(status_, "appliedRevision"));
  return was_applied && parent_rolls_back();
}

// A Source that the site fetches by itself can move forward while the hub rolls back.
bool ApplicationPass::has_files_from_hub() {
  return std::ranges::all_of(source_names_of(application_), [&](const std::string& name) {
    const Json source = original_source(name);
    return !source.is_null() && (json::find(source, "spec").contains("supplied") || shared_.sources.has_pin(source));
  });
}

bool ApplicationPass::hub_rolls_back() const { return parents_.hub_rolls_back(application_); }

bool ApplicationPass::parent_rolls_back() { return parents_.parent_rolls_back(application_).value_or(false); }

// Comes first in a rollback: a webhook, policy or quota of the failed revision could reject every other write.
void ApplicationPass::roll_back_admission() {
  for (const Release::Item& item : current_->items)
    if (item.hooks.empty() && controls_admission(item.id))  // Its own wave reports an error.
      (void)account_.compare(item, current_->secretive, /*mend=*/true, /*creates=*/false);
  prune([](const Json& live) { return controls_admission(ObjectId::of(live)); });
}

// An object that a rollback could not write is tried again in each pass, whatever spec.drift says.
void ApplicationPass::note_rollback_of(const ObjectId& id, const Result<Comparison>& found) {
  if (!record_.is_rolling_back()) return;
  if (Record::Entry* entry = record_.find(id))
    entry->unrestored = !found || found->verdict == Comparison::kToReplace || is_being_deleted(found->live);
  if (found) return;
  // A webhook that is being rolled back as well needs some time, so other errors only count as unhealthy.
  const Error& error = found.error();
  if (error.is(Reason::kInvalid) || error.is(Reason::kBadRequest) || error.is(Reason::kForbidden))
    findings_.unrestored.push_back(id.text() + ": " + error.message);
}

}  // namespace skerry::gitops

// Keeps the results of Jobs in the record, and decides when a deleted Job runs again.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/restore/saved_release.h"
#include "lib/base/log.h"

namespace skerry::gitops {
namespace {

bool has_job_ttl(const Release::Item& job) { return json::find(job.object(), {"spec", kJobTtl}).is_number(); }

}  // namespace

std::set<std::string> ApplicationPass::job_digests(const Release& release) const {
  std::set<std::string> digests;
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item)) digests.insert(shared_.releases.digest(item.text));
  return digests;
}

// Before `next` becomes the current release.
void ApplicationPass::forget_jobs_that_run_again(const Release& next, const std::string& occasion) {
  const std::set<std::string> after = job_digests(next), before = current_ ? job_digests(*current_) : after;
  record_.jobs.forget_failures();
  record_.jobs.trim(after, shared_.context.clock.now());
  if (current_ && record_.current == record_.healthy)
    for (const std::string& digest : before) record_.jobs.settle(digest);
  if (occasion == "restore") return;
  // Only the move has deleted these Jobs, and they have run on the data to which the release returns.
  const bool undoes_move = occasion == "rollback" && current_ && !current_->helm.is_same(next.helm);
  for (const Release::Item& item : next.items) {
    if (!is_ordinary_job(item)) continue;
    const std::string digest = shared_.releases.digest(item.text);
    const bool is_added = !record_.jobs.is_inherited(digest) && !before.contains(digest) && occasion != "rollback";
    if (stays_skipped(item, occasion) || (undoes_move && record_.jobs.find(digest))) record_.jobs.skip(digest);
    else if (is_added || (item.has_random_name && occasion == "upgrade") ||
             rules_.reruns_jobs != ToolRules::Rerun::kNever ||
             (occasion == "install" && record_.jobs.is_skipped(digest)))
      record_.jobs.forget(digest);
  }
}

// Before a run of `next` begins. Argo CD runs a Job with Force and Replace at every sync, but does not cut short one
// that is still running. Helm deletes a Job with a random name in any state.
Status ApplicationPass::choose_job_rules(const Release& next, const std::string& occasion, const Json& helm_release) {
  std::vector<std::string> replaced;
  for (const Release::Item& item : next.items) {
    if (!is_ordinary_job(item)) continue;
    const Json job = item.object();
    const bool is_forced = rules_.name == "ArgoCD" && occasion == "upgrade" && has_sync_option(job, "Force=true") &&
                           has_sync_option(job, "Replace=true");
    if (!is_forced && !item.has_random_name) continue;
    const Json live = TRY(account_.get(item.id));
    const std::optional<Health> result = result_of_job(live);
    const bool undoes_failure = occasion == "rollback" && result && result->state != Health::kHealthy;
    const bool runs_again = item.has_random_name ? occasion == "upgrade" || record_.catches_up || undoes_failure
                                                 : result && account_.may_replace(job, live);
    if (runs_again && account_.owns(live)) replaced.push_back(json::str(live, {"metadata", "uid"}));
  }
  record_.replaced_jobs = std::move(replaced);
  const std::string action = occasion == "restore" ? "install" : occasion;
  record_.skips_wait_for_jobs = json::boolean(helm_release, {"spec", action, "disableWaitForJobs"});
  return {};
}

// Had it run here, a Job without a TTL would still exist, and only another pod template would run it again.
bool ApplicationPass::stays_skipped(const Release::Item& job, const std::string& occasion) const {
  const auto is_skipped = [&](const Release::Item& item) {
    return record_.jobs.is_skipped(shared_.releases.digest(item.text));
  };
  if (occasion == "rollback" && is_skipped(job)) return true;
  if (occasion == "install" || !current_ || has_job_ttl(job)) return false;
  if (occasion == "upgrade" && job.has_random_name) return false;
  return std::ranges::any_of(current_->items, [&](const Release::Item& item) {
    return item.id.key() == job.id.key() && is_skipped(item) && job_template_digest(item) == job_template_digest(job);
  });
}

std::optional<Health> ApplicationPass::recorded_job_result(const ObjectId& id) const {
  for (const Release::Item& item : current_->items)
    if (item.id.key() == id.key()) return record_.jobs.find(shared_.releases.digest(item.text));
  return std::nullopt;
}

// Nothing unless the item is a Job that has finished, has been deleted, and is not to be created again.
std::optional<Health> ApplicationPass::result_of_deleted_job(const Release::Item& item, bool reached) {
  if (!item.id.is("batch", "Job")) return std::nullopt;
  const std::string digest = shared_.releases.digest(item.text);
  const Result<Json> live = account_.get(item.id);
  if (!live || !live->is_null()) return std::nullopt;
  if (record_.jobs.is_skipped(digest)) return Health();
  const bool has_ttl = has_job_ttl(item);
  const Result<bool> is_restored = has_completed_before_restore(item, has_ttl);
  if (!is_restored) return trouble(is_restored.error());
  if (*is_restored) return Health();
  // Earlier versions recorded no results, and neither did they record the tool.
  if (record_.tool.empty() && reached && has_ttl && !record_.jobs.find(digest)) record_.jobs.set(digest, {});
  const std::optional<Health> result = record_.jobs.find(digest);
  if (!result) return std::nullopt;
  const bool is_drift = rules_.reruns_jobs == ToolRules::Rerun::kAsDrift && !has_ttl &&
                        json::str(spec_, "drift") == "Repair" && record_.occasion != "restore";
  if (is_drift || (asked_ && !findings_.suspended && result->state != Health::kHealthy)) {
    record_.jobs.forget(digest);
    return std::nullopt;
  }
  return counted_health(item.id, *result);
}

// Account::compare(), which also records the result of a Job.
Result<Comparison> ApplicationPass::compare_item(const Release::Item& item, bool mend) {
  if (!item.id.is("batch", "Job")) return account_.compare(item, current_->secretive, mend);
  const std::string digest = shared_.releases.digest(item.text);
  if (!record_.replaced_jobs.empty()) {
    Comparison earlier{.verdict = Comparison::kToReplace, .live = TRY(account_.get(item.id))};
    if (std::ranges::count(record_.replaced_jobs, json::str(earlier.live, {"metadata", "uid"})) > 0) {
      if (mend) TRY(account_.remove(earlier.live));
      return earlier;
    }
  }
  // A finished Job may have been deleted since result_of_deleted_job() looked.
  Result<Comparison> compared = account_.compare(item, current_->secretive, mend, !record_.jobs.find(digest));
  if (!compared && compared.error().is(Reason::kInvalid)) {
    // The Job of another revision has the name until its TTL deletes it.
    const Json other = account_.get(item.id).value_or(Json());
    if (account_.owns(other) && result_of_job(other)) note_finished_job(item.object(), other);
  }
  Comparison found = TRY(std::move(compared));
  // The Job of an earlier run is still being deleted, and its result is not that of this run.
  if (is_being_deleted(found.live) && !record_.jobs.find(digest) && !record_.tool.empty())
    found.verdict = Comparison::kToReplace;
  if (found.live.is_null() || found.verdict == Comparison::kToReplace) return found;
  if (const std::optional<Health> result = result_of_job(found.live)) {
    record_.jobs.set(digest, *result);
    note_finished_job(item.object(), found.live);
  } else {
    record_.jobs.forget(digest);
  }
  return found;
}

void ApplicationPass::note_finished_job(const Json& manifest, const Json& live) {
  if (findings_.suspended || !has_short_ttl(manifest) || !has_extended_ttl(live)) return;
  finished_jobs_.emplace_back(live, json::integer(manifest, {"spec", kJobTtl}));
}

// After the record has been saved. If this fails, the extended TTL deletes the Job.
void ApplicationPass::restore_job_ttls() {
  for (const auto& [job, ttl_seconds] : finished_jobs_)
    if (const Status set = account_.set_job_ttl(job, ttl_seconds); !set)
      LOG_DEBUG("gitops", "cannot set the TTL of " << ObjectId::of(job).text() << ": " << set.error().message);
}

}  // namespace skerry::gitops

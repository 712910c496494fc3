#include "delivery/gitops/restore/earlier_releases.h"

#include <algorithm>

#include "delivery/gitops/restore/install_hooks.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostSavedDigests = 16;  // two for each release

bool is_listed_as_applied(const SavedRelease& saved, const Release& release) {
  return std::ranges::count(saved.applied, json::str(release.provenance, "inputs")) > 0 ||
         std::ranges::count(saved.applied, objects_digest(release)) > 0;
}

std::vector<const Release::Item*> jobs_that_would_run(const RestoredRelease& restored, const Release& release) {
  std::vector<const Release::Item*> jobs;
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item) && restored.by_namespace.contains(item.id.ns) && !restored.has_completed(item))
      jobs.push_back(&item);
  return jobs;
}

bool has_moment_ending(const Release::Item& item, const char* suffix) {
  return std::ranges::any_of(item.hooks, [&](const std::string& moment) { return moment.ends_with(suffix); });
}

}  // namespace

std::vector<std::string> applied_releases(const ReleaseStore& releases, const std::string& uid, const Record& record,
                                          const std::vector<std::string>& inherited) {
  const auto is_unfinished_job = [&](const Release::Item& item) {
    if (!is_ordinary_job(item)) return false;
    const std::optional<Health> result = record.jobs.find(releases.digest(item.text));
    return !result || result->state != Health::kHealthy;
  };
  std::vector<std::string> digests;
  // A rollback may have reversed the migrations of the releases that were completed before it.
  const bool is_undoing = record.is_rolling_back() && record.current != record.healthy;
  for (const std::string& id : record.applied) {
    if (is_undoing && id != record.current) continue;
    const Result<Release> release = releases.load(uid, id);
    if (release && std::ranges::none_of(release->items, is_unfinished_job))
      digests.insert(digests.end(), {json::str(release->provenance, "inputs"), objects_digest(*release)});
    if (id == record.rolled_back_to) break;
  }
  if (record.rolled_back_to.empty()) digests.insert(digests.end(), inherited.begin(), inherited.end());
  std::erase(digests, "");
  digests.resize(std::min(digests.size(), kMostSavedDigests));
  return digests;
}

RollbackTarget judge_rollback_target(const ReleaseStore& releases, const Json& application, const SavedRelease& saved,
                                     const Release& target, const std::vector<const Release::Item*>& runs) {
  const std::string inputs = json::str(target.provenance, "inputs");
  const std::string token = releases.digest(inputs).substr(0, 6);
  const std::string choice = annotation_in(application, kRollbackJobsChoice);
  if (is_listed_as_applied(saved, target) || choice == "skip-" + token) return {.was_applied = true};
  const auto run = std::ranges::find_if(runs, [](const Release::Item* item) {
    return annotation_in(item->object(), kInstallHooksChoice) != kRunInstallHooks;
  });
  if (run == runs.end() || choice == "run-" + token) return {};
  const ObjectId id = ObjectId::of(application);
  return {.question = "annotate the Application " + api::make_key(id.ns, id.name) + " with " + kRollbackJobsChoice +
                      "=skip-" + token + " or =run-" + token + ": " + (*run)->id.text() +
                      " may have run on the data before"};
}

std::vector<const Release::Item*> hooks_that_rollback_omits(const Release& release, const ToolRules& rules) {
  std::vector<const Release::Item*> hooks;
  for (const ReleaseStep& step : steps_of(release, "upgrade", rules))
    if (step.kind == ReleaseStep::kHook && runs_to_completion(step.items[0]->id)) hooks.push_back(step.items[0]);
  for (const ReleaseStep& step : steps_of(release, "rollback", rules))
    if (step.kind == ReleaseStep::kHook) std::erase(hooks, step.items[0]);
  return hooks;
}

void turn_into_rollback(const ReleaseStore& releases, const Json& application, const RestoredRelease& restored,
                        Release& release) {
  const ToolRules rules = rules_of(application);
  std::vector<const Release::Item*> runs = hooks_that_rollback_omits(release, rules);
  // The new machine needs the hooks that set up what no backup has.
  const bool needs_ca = std::ranges::any_of(release.items, lacks_webhook_ca);
  std::erase_if(runs, [&](const Release::Item* hook) {
    return has_moment_ending(*hook, "-install") && (needs_ca || !restored.by_namespace.contains(hook->id.ns));
  });
  for (const Release::Item* job : jobs_that_would_run(restored, release)) runs.push_back(job);
  const RollbackTarget target = judge_rollback_target(releases, application, restored.merged(), release, runs);
  if (!target.question.empty()) release.provenance["question"] = target.question;
  if (!target.was_applied) return;
  for (const char* key : {"wasApplied", "jobsHaveRun"}) release.provenance[key] = true;
  for (Release::Item& item : release.items) {
    for (std::string& moment : item.hooks)
      if ((moment.ends_with("-upgrade") || moment == "sync") && std::ranges::count(runs, &item) > 0) moment = "skip";
    if (!rules.runs_rollback_hooks) continue;
    if (has_moment(item, "pre-rollback")) item.hooks.emplace_back("pre-upgrade");
    if (has_moment(item, "post-rollback")) item.hooks.emplace_back("post-upgrade");
  }
}

void ask_about_reverted_jobs(const ReleaseStore& releases, const Json& application, const RestoredRelease& restored,
                             Release& release) {
  if (!is_listed_as_applied(restored.merged(), release)) return;
  const RollbackTarget target =
      judge_rollback_target(releases, application, SavedRelease(), release, jobs_that_would_run(restored, release));
  if (!target.question.empty()) release.provenance["question"] = target.question;
  if (target.was_applied) release.provenance["jobsHaveRun"] = true;
}

bool is_turned_rollback_hook(const Release& release, const ReleaseStep& step) {
  return step.kind == ReleaseStep::kHook && json::boolean(release.provenance, "wasApplied") &&
         has_moment_ending(*step.items[0], "-rollback");
}

Status record_jobs_as_completed(client::Client& client, RestoredRelease& restored, const Release& release) {
  const auto before = restored.by_namespace;
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item) && before.contains(item.id.ns))
      restored.by_namespace[item.id.ns].jobs[item.id.key()] = job_template_digest(item);
  return restored.by_namespace == before ? Status() : restored.write(client);
}

}  // namespace skerry::gitops

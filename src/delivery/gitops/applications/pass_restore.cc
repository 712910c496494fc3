// How a pass continues a release that a backup has brought from another machine (../restore/README.md).
#include <algorithm>

#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/restore/adoption.h"
#include "delivery/gitops/restore/earlier_releases.h"
#include "delivery/gitops/restore/generated_values.h"
#include "delivery/gitops/restore/install_decision.h"
#include "delivery/gitops/restore/pending_restores.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "delivery/gitops/restore/renamed_release.h"
#include "delivery/gitops/restore/restore_gaps.h"
#include "delivery/gitops/restore/restored_secrets.h"
#include "kube/api/site_backups.h"

namespace skerry::gitops {
namespace {

// The upgrade may be the repair of a restored workload, so its hooks wait for that only so long.
constexpr seconds kRestoredWorkloadWait{120};
// The bucket may be reachable only through an Application, such as a VPN.
constexpr seconds kDiscoveryWait{20};
constexpr milliseconds kRestorePoll{2000};

// Changes whenever a restored release has to be rendered again.
std::string restored_mark(const RestoredRelease& restored, const Json& application) {
  return restored.digest() + annotation_in(application, kRestoredAt) + annotation_in(application, kInstallHooksChoice) +
         annotation_in(application, kRollbackJobsChoice);
}

Health waiting_for_restore(std::string message) {
  Health health{Health::kProgressing, std::move(message)};
  health.has_no_timeout = true;
  return health;
}

// A user may declare the replacement complete during a rollout that is aborted later.
Result<bool> is_replacement_machine(client::Client& client, WallTime now) {
  constexpr std::chrono::days kLongestRollout{90};
  if (!TRY(FormerSite::read(client)).namespaces.empty()) return true;
  const std::vector<RestoredRelease> all = TRY(RestoredRelease::list(client));
  return std::ranges::any_of(all, [&](const RestoredRelease& one) { return now - one.restored_at < kLongestRollout; });
}

Result<std::map<std::string, Json>> live_secrets_of(Account& account, const Release& release) {
  std::map<std::string, Json> secrets;
  for (const Release::Item& item : release.items)
    if (item.id.is("", "Secret")) secrets[item.id.key()] = TRY(account.get(item.id));
  return secrets;
}

}  // namespace

// Renders it as the replaced machine did, or as the upgrade of that, and notes in `provenance` what a backup needs.
Result<Release> ApplicationPass::render_release(const Inputs& inputs, const tree::Tree& files, render::Cluster cluster,
                                                std::vector<std::string>& warnings) {
  const std::string key = api::make_key(self_.ns, self_.name);
  const RestoredRelease restored = TRY(RestoredRelease::read(shared_.context.client, key));
  const SavedRelease saved = restored.merged();
  cluster.seed = saved.seed.empty() ? shared_.releases.seed(key) : saved.seed;
  const auto render_for = [&](render::Cluster as) -> Result<Release> {
    Release release = TRY(inputs.render(shared_.renderer, files, account_, shared_.context.catalog, as, warnings));
    release.provenance = {{"inputs", tree::digest_of(inputs.text(files, release.files))},
                          {"revision", as.release_revision},
                          {"time", as.now.time_since_epoch() / seconds(1)}};
    if (!saved.has_lost_seed || !release.has_chart_files()) return release;
    as.seed += " other";
    const Release other = TRY(inputs.render(shared_.renderer, files, account_, shared_.context.catalog, as, warnings));
    keep_generated_values(release, other, TRY(live_secrets_of(account_, release)));
    return release;
  };
  if (!record_.healthy.empty() && cluster.release_revision > 1) return render_for(std::move(cluster));
  if (!record_.healthy.empty() || !restored.is_for(self_.uid)) {
    Release first = TRY(render_for(cluster));
    // After the first run, other inputs or a forced upgrade replace Flux's release, even if it has never been healthy.
    const bool may_continue =
        record_.healthy.empty() &&
        (record_.run == 0 || (current_ && continues_flux_release(*current_) && !request_.starts_with(kSyncOperation) &&
                              json::str(current_->provenance, "inputs") == json::str(first.provenance, "inputs")));
    if (const Json definition = may_continue ? TRY(adopted_definition()) : Json(); !definition.is_null()) {
      const Json helm_record = TRY(helm_record_of_flux(first));
      TRY(continue_flux_release(first, account_, definition, helm_record, inputs.recipe, memory_.revision));
    }
    if (!needs_comparison_with_upgrade(first)) return first;
    const size_t own_warnings = warnings.size();
    cluster.release_revision = std::max(cluster.release_revision, 2);
    note_hooks_same_at_upgrade(first, render_for(std::move(cluster)).value_or(Release()));
    warnings.resize(own_warnings);
    return first;
  }

  if (restored.adopter.empty()) TRY(write_restored_secrets(shared_.context.client, restored));
  const std::string mark = restored_mark(restored, application_) + choice_of_definition();
  const std::set<std::string> namespaces = restored.namespaces();
  const bool runs_all = annotation_in(application_, kInstallHooksChoice) == kRunInstallHooks;
  const auto chosen_hooks = [&](const Release& of) {
    return status_.contains("healthyRevision") ? std::vector<ObjectId>()
                                               : chosen_install_hooks(of, namespaces, runs_all);
  };
  render::Cluster as_before = cluster;
  as_before.release_revision = static_cast<int>(saved.revision);
  if (saved.time_s != 0) as_before.now = WallTime(seconds(saved.time_s));
  Result<Release> release = render_for(std::move(as_before));
  if (release) release->interpret(rules_);
  bool is_same = release && saved.is_continued_by(*release, json::str(release->provenance, "inputs")) &&
                 chosen_hooks(*release).empty() && !has_upgrade_hook_outside(*release, namespaces);
  const bool is_of_backup = release && saved.describes(*release, json::str(release->provenance, "inputs"));
  const bool rolls_back =
      shared_.sources.hub_link().is_told_to_return() && !is_of_backup && !saved.was_removed && !saved.lacks_workloads;
  if (!is_same || (saved.was_removed && has_recurring_hook(*release))) {
    cluster.release_revision =
        std::max(cluster.release_revision, static_cast<int>(std::max(saved.revision, saved.run)) + 1);
    // A chart may refuse to be upgraded without the Secrets that its removal has deleted.
    if (Result<Release> upgrade = render_for(std::move(cluster)); upgrade || !is_same) {
      release = TRY(std::move(upgrade));
      release->interpret(rules_);
      if (rolls_back) turn_into_rollback(shared_.releases, application_, restored, *release);
      else if (!is_of_backup) ask_about_reverted_jobs(shared_.releases, application_, restored, *release);
      std::vector<ObjectId> chosen = rolls_back ? std::vector<ObjectId>() : decide_restored_move(restored, *release);
      std::ranges::copy(chosen_hooks(*release), std::back_inserter(chosen));
      select_install_hooks(*release, chosen, rules_);
      is_same = false;
    }
  }
  release->provenance["restored"] = mark;
  release->provenance["occasion"] = is_same ? "restore" : "upgrade";
  return release;
}

// Handles a restore that comes after await_restore() has let the release pass. True: this pass takes no step.
Result<bool> ApplicationPass::yields_to_restore() {
  const bool is_installing = record_.healthy.empty();
  if (findings_.suspended || record_.occasion == "delete") return false;
  if (is_installing && record_.step < steps_before_restore(*current_)) return false;
  client::Client& client = shared_.context.client;
  const std::set<std::string> namespaces = namespaces_with_state(*current_);
  // The schedules are read first, because a restore writes the releases before it ends.
  std::string waiting = is_installing ? TRY(restore_in_progress(client, namespaces)) : "";
  const std::string key = api::make_key(self_.ns, self_.name);
  RestoredRelease restored =
      TRY(is_installing ? find_restored_release(client, account_, key, *current_) : RestoredRelease::read(client, key));
  bool begins_again = false;
  if (!restored.is_for(self_.uid)) {
    if (is_installing && annotation_in(application_, kInstallHooksChoice) != kRunInstallHooks &&
        !status_.contains("healthyRevision"))
      begins_again = !TRY(runs_in_doubt(client, restored, *current_)).empty();
  } else if (restored.adopter.empty()) {
    begins_again = std::ranges::any_of(restored.by_namespace, [&](const auto& saved) {
      return namespaces.contains(saved.first) || !saved.second.secret_values.empty();
    });
    restored.adopter = self_.uid;
    if (!begins_again) TRY(restored.write(client));
  }
  if (begins_again) {
    begin_again_for_restore(record_);
    memory_.rendered_for.clear();
    memory_.rendered_after_restore = false;
    waiting = "it has to be rendered with what was restored";
  }
  if (waiting.empty()) return false;
  again_in(begins_again ? milliseconds(1) : kRestorePoll);
  memory_.step = {-1, 0};  // The step's timeout starts again.
  findings_.health = waiting_for_restore(waiting);
  findings_.waits_for = std::move(waiting);
  return true;
}

// Comes after steps_before_restore(). Healthy: the other steps may begin.
Health ApplicationPass::await_restore() {
  if (!record_.healthy.empty() || record_.occasion == "delete") return {};
  Result<Health> health = await_schedules();
  if (health && health->state == Health::kHealthy) health = continue_restored_release();
  return health ? *health : trouble(health.error());
}

Result<Health> ApplicationPass::await_schedules() {
  const std::set<std::string> namespaces = namespaces_with_state(*current_);
  if (namespaces.empty()) return Health();
  const std::string discovery = TRY(pending_discovery(shared_.context.client));
  if (TRY(pending_restore(shared_.context.client, namespaces)).empty()) {
    if (discovery.empty() || now_ - memory_.step_since >= kDiscoveryWait) return Health();
    again_in(kRestorePoll);
    return waiting_for_restore(discovery);
  }
  TRY(create_storage_classes(account_, *current_));
  // The interest starts a watch, so it is noted only now, and the schedules are read again after that.
  shared_.interests.note(api::make_key(self_.ns, self_.name), api::site_backups::schedules(), Interests::kAny);
  const std::string pending = TRY(pending_restore(shared_.context.client, namespaces));
  return pending.empty() ? Health() : waiting_for_restore(pending);
}

Result<Health> ApplicationPass::continue_restored_release() {
  RestoredRelease restored =
      TRY(find_restored_release(shared_.context.client, account_, api::make_key(self_.ns, self_.name), *current_));
  TRY(prepare_if_returning(restored));
  if (TRY(awaits_install_decision(restored))) return waiting_for_restore(findings_.waits_for);
  const bool is_restored = restored.is_for(self_.uid);
  const Health rendering = waiting_for_restore("it has to be rendered with what was restored");
  if (!restored.leftover.seed.empty() ||
      (current_->looked_up && (is_restored || steps_before_restore(*current_) > 1))) {
    // It may have been rendered before its seed or its Secrets were restored.
    const bool renders_again = !std::exchange(memory_.rendered_after_restore, true);
    if (renders_again) {
      forget_rendering();
      again_in(milliseconds(1));
    }
    if (renders_again || !latest_ || record_.latest != record_.current) return rendering;
  }
  const std::string mark = restored_mark(restored, application_) + choice_of_definition();
  if (is_restored && json::str(current_->provenance, "restored") != mark) {
    // Without a latest release there is an obstacle, and its end causes a pass.
    if (!latest_) return rendering;
    const bool is_rendered = json::str(latest_->provenance, "restored") == mark;
    if (!is_rendered) forget_rendering();
    if (!is_rendered || record_.latest == record_.current) again_in(milliseconds(1));
    return rendering;
  }
  // Helm's records may have been restored too. The steps that follow depend on the occasion.
  if (const std::string occasion = TRY(occasion_for(*current_));
      occasion != record_.occasion && occasion != "install") {
    record_.occasion = occasion;
    again_in(milliseconds(1));
    return rendering;
  }
  if (const std::string question = json::str(current_->provenance, "question"); is_restored && !question.empty()) {
    hinder("RestoreUndecided", question, /*fault=*/false);
    return waiting_for_restore(question);
  }
  TRY(compare_with_restored_values());
  if (!is_restored) return Health();

  if (json::boolean(current_->provenance, "wasApplied")) record_.rolled_back_to = record_.current;
  if (json::boolean(current_->provenance, "jobsHaveRun"))
    TRY(record_jobs_as_completed(shared_.context.client, restored, *current_));
  if (restored.adopter.empty()) TRY(adopt_restored_release(restored));
  return recreate_what_hooks_expect(restored.merged());
}

Status ApplicationPass::prepare_if_returning(RestoredRelease& restored) {
  if (record_.run != 1) return {};
  client::Client& client = shared_.context.client;
  const HubLink& hub = shared_.sources.hub_link();
  // The former machine may have removed the Application, and no backup has the record of that.
  const bool is_replaced = hub.is_told_to_return() && TRY(is_replacement_machine(client, shared_.context.clock.now()));
  if (!is_replaced && !hub_rolls_back() && !parent_rolls_back())
    return record_.occasion != "install"
               ? Status()
               : prepare_reinstallation(client, account_, shared_.releases, self_.uid, *current_, restored);
  return prepare_return(client, account_, shared_.releases, self_.uid, *current_,
                        is_replaced || (hub_rolls_back() && !hub.has_missed_target()), restored);
}

// For a rollback to a release that this machine has not applied.
Result<RollbackTarget> ApplicationPass::rollback_target_after_restore(const Release& target) {
  client::Client& client = shared_.context.client;
  const RestoredRelease restored = TRY(RestoredRelease::read(client, api::make_key(self_.ns, self_.name)));
  std::vector<const Release::Item*> runs = hooks_that_rollback_omits(target, rules_);
  const std::set<std::string> present = job_digests(*current_);
  for (const Release::Item& item : target.items)
    if (is_ordinary_job(item) && !present.contains(shared_.releases.digest(item.text))) runs.push_back(&item);
  const SavedRelease saved = restored.is_for(self_.uid) ? restored.merged() : SavedRelease();
  if (!TRY(is_replacement_machine(client, shared_.context.clock.now()))) runs.clear();
  RollbackTarget judged = judge_rollback_target(shared_.releases, application_, saved, target, runs);
  if (!judged.question.empty()) again_in(seconds(30));  // A user may declare the replacement complete.
  return judged;
}

Result<bool> ApplicationPass::awaits_install_decision(RestoredRelease& restored) {
  if (status_.contains("healthyRevision")) return false;
  const InstallDecision decision = TRY(decide_installation(
      shared_.context.client, self_.uid, choice_for_restore(restored, *current_), restored, *current_));
  if (decision.waits_for.empty()) return false;
  // A fault would make the hub roll back a commit that is not to blame.
  if (decision.needs_user) hinder("RestoreUndecided", decision.waits_for, /*fault=*/false);
  findings_.waits_for = decision.waits_for;
  again_in(kRestorePoll);  // Another backup or Application may answer the question.
  return true;
}

Status ApplicationPass::adopt_restored_release(RestoredRelease& restored) {
  client::Client& client = shared_.context.client;
  TRY(restores_edits() ? restart_users_of_secrets(client, restored)
                       : restart_with_restored_secrets(client, account_, restored, *current_));
  if (const SavedRelease saved = restored.merged(); !saved.was_removed) {
    TRY(note_lost_claims(client, namespaces_with_claims(*current_)));
    // Without the digest of its template, a Job may have changed since the backup.
    for (const Release::Item& item : current_->items)
      if (const auto job = saved.jobs.find(item.id.key()); job != saved.jobs.end() && job->second.empty())
        tell(true, "JobSkipped", item.id.text() + " is not run, because it may have run before the backup");
  }
  continue_record(client, record_, restored, *current_);
  TRY(save());
  TRY(mark_as_adopted(client, restored, *current_, self_.uid));
  tell(false, "Restored",
       record_.occasion == "restore" ? "its former release is restored, so no hooks run"
                                     : "its former release is upgraded, so no install hooks run on its data");
  return {};
}

// A Job without a TTL would still exist on the replaced machine, so later upgrades do not create it either.
Result<bool> ApplicationPass::has_completed_before_restore(const Release::Item& job, bool has_ttl) {
  const std::string digest = shared_.releases.digest(job.text);
  const auto count_as_completed = [&] {
    if (job.has_random_name) record_.jobs.skip(digest);  // Otherwise drift repair would create it.
    else record_.jobs.set(digest, Health());
    return true;
  };
  if (record_.occasion == "install" && !record_.healthy.empty() && !record_.jobs.find(digest) &&
      !has_chosen_for_move(*current_, kRunInstallHooks) &&
      TRY(skip_interrupted_job(shared_.context.client, application_, *current_, job.id))) {
    tell(true, "JobSkipped", job.id.text() + " is not created again, because it may have run before the backup");
    return count_as_completed();
  }
  const bool runs_in_upgrades = has_ttl || job.has_random_name;
  if (runs_in_upgrades && !record_.healthy.empty()) return false;
  const RestoredRelease restored =
      TRY(RestoredRelease::read(shared_.context.client, api::make_key(self_.ns, self_.name)));
  if (restored.adopter != self_.uid || !restored.has_completed(job)) return false;
  if (!restored.merged().jobs.contains(job.id.key()) && !record_.jobs.find(digest))
    tell(true, "JobSkipped", job.id.text() + " is not run, because it may have run before the backup");
  return count_as_completed();
}

Result<Health> ApplicationPass::recreate_what_hooks_expect(const SavedRelease& saved) {
  const std::vector<Json> workloads =
      TRY(create_what_hooks_expect(account_, *current_, rules_, saved, record_.occasion == "upgrade"));
  Health health;
  for (const Json& live : workloads) {
    const WallTime created = parse_rfc3339(json::str(live, {"metadata", "creationTimestamp"})).value_or(WallTime());
    const auto left = created + kRestoredWorkloadWait - shared_.context.clock.now();
    if (health_of(live).state == Health::kHealthy || left.count() <= 0) continue;
    again_in(left);
    health = waiting_for_restore("the upgrade's hooks wait for the restored " + ObjectId::of(live).text());
  }
  return health;
}

}  // namespace skerry::gitops

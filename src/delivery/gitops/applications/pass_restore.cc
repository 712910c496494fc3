// How a pass continues a release that a backup has brought from another machine (../restore/README.md).
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/restore/generated_values.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/pending_restores.h"
#include "delivery/gitops/restore/restored_secrets.h"
#include "kube/api/site_backups.h"
#include "kube/api/volume_data.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

// The upgrade may be the repair of a restored workload, so its hooks wait for that only so long.
constexpr seconds kRestoredWorkloadWait{120};
// The bucket may be reachable only through an Application, such as a VPN.
constexpr seconds kDiscoveryWait{20};
constexpr milliseconds kRestorePoll{2000};

bool is_hook_for(const Release::Item& item, const char* moment) { return std::ranges::count(item.hooks, moment) > 0; }

// A hook that also runs before an installation cannot rely on the release's objects.
bool expects_running_release(const Release::Item& item) {
  return !is_passive(item.id) && is_hook_for(item, "pre-upgrade") && !is_hook_for(item, "pre-install");
}

bool is_left_by_install(const Release::Item& item, const ToolRules& rules) {
  const bool installs =
      is_hook_for(item, "pre-install") || is_hook_for(item, "post-install") || is_hook_for(item, "sync");
  return installs && is_passive(item.id) && !hook_is_removed(item.object(), true, rules);
}

// Changes whenever a restored release has to be rendered again.
std::string restored_mark(const RestoredRelease& restored, const Json& application) {
  return restored.digest() + annotation_in(application, kInstallHooksChoice);
}

Health waiting_for_restore(std::string message) {
  Health health{Health::kProgressing, std::move(message)};
  health.has_no_timeout = true;
  return health;
}

Result<Json> create_if_missing(Account& account, Json object, bool secretive) {
  Json live = TRY(account.get(ObjectId::of(object)));
  return live.is_null() ? account.apply(std::move(object), secretive) : live;
}

Result<std::map<std::string, Json>> live_secrets_of(Account& account, const Release& release) {
  std::map<std::string, Json> secrets;
  for (const Release::Item& item : release.items)
    if (item.id.is("", "Secret")) secrets[item.id.key()] = TRY(account.get(item.id));
  return secrets;
}

// Otherwise, no later change to such a Job would run it.
void pin_unknown_job_templates(RestoredRelease& restored, const Release& release) {
  for (auto& [ns, saved] : restored.by_namespace)
    for (const Release::Item& item : release.items)
      if (const auto job = saved.jobs.find(item.id.key()); job != saved.jobs.end() && job->second.empty())
        job->second = job_template_digest(item);
}

bool shares_objects_with(Account& account, const Release& release, const RestoredRelease& former) {
  const SavedRelease saved = former.merged();
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    if (!item.id.is("", "PersistentVolumeClaim") && !item.id.is("", "Secret"))
      return saved.workloads.contains(item.id.key()) || saved.jobs.contains(item.id.key());
    const Json live = account.get(item.id).value_or(Json());
    const auto space = former.by_namespace.find(item.id.ns);
    if (annotation_in(live, kApplicationMark) != former.application || space == former.by_namespace.end()) return false;
    // An Application with the former name may have created it after the restore.
    return !account.owns(live) || !annotation_in(live, api::volume_data::kRestoredFrom).empty() ||
           (item.id.kind == "Secret" && std::ranges::count(space->second.secrets, item.id.name) > 0);
  });
}

RestoredRelease with_successor(RestoredRelease restored, bool has_successor) {
  for (auto& entry : restored.by_namespace) entry.second.has_successor = has_successor;
  return restored;
}

// Helm's restored records would make the next release of that name an upgrade.
Status give_up_former_name(client::Client& client, Account& account, const RestoredRelease& former,
                           const Release& successor) {
  for (const auto& [ns, saved] : former.by_namespace) {
    if (saved.has_successor || !is_dns_subdomain(saved.helm_release) || saved.helm_release == successor.helm.name)
      continue;
    api::Options options;
    options.label_selector = "owner=helm,skerry.io/writer,name=" + saved.helm_release;
    const auto removed = account.client().remove_collection(api::kSecrets, ns, std::move(options));
    if (!removed && !removed.error().is(Reason::kForbidden)) return removed.error();
  }
  return with_successor(former, true).write(client);
}

// An Application that was renamed since the backup is recognized by its objects. From then on, so is one with the
// former name, which may have the rest of them or be unrelated.
Result<RestoredRelease> find_restored_release(client::Client& client, Account& account, const std::string& key,
                                              const Release& release) {
  RestoredRelease own = TRY(RestoredRelease::read(client, key));
  if (!own.by_namespace.empty() && !own.merged().has_successor) return own;
  const std::vector<RestoredRelease> all = TRY(RestoredRelease::list(client));
  for (const RestoredRelease& former : all) {
    const auto [ns, name] = api::split_key(former.application);
    if (!former.adopter.empty() || ns != api::split_key(key).first || !shares_objects_with(account, release, former))
      continue;
    if (!client.get(applications_gvr(), ns, name)) TRY(give_up_former_name(client, account, former, release));
    own = with_successor(former, false);
    own.application = key;
    TRY(own.write(client));
    break;
  }
  return own;
}

// The hooks and Jobs of an Application without a restored release that may have run on restored data all the same.
Result<std::vector<ObjectId>> unrecorded_runs(client::Client& client, const RestoredRelease& own,
                                              const Release& release) {
  if (!own.adopter.empty()) return std::vector<ObjectId>();
  std::set<std::string> namespaces = TRY(RestoredRelease::read(client, kUnrecordedApplications)).namespaces();
  namespaces.merge(own.namespaces());
  return possibly_repeated(release, namespaces);
}

// The Application prunes these like any other object that has left its Source.
void add_dropped_secrets(Record& record, const RestoredRelease& restored) {
  for (const auto& [ns, saved] : restored.by_namespace)
    for (const std::string& name : saved.secrets)
      if (const ObjectId id{"v1", "Secret", ns, name}; record.find(id) == nullptr)
        record.objects.push_back({.id = id, .leaving = true});
  record.before = std::max(record.before, record.objects.size());
}

// Values that come from Git replace those of the backup before the pods read them.
Status restart_with_restored_secrets(client::Client& client, Account& account, const RestoredRelease& restored,
                                     const Release& release) {
  for (const Release::Item& item : release.items) {
    const auto saved = restored.by_namespace.find(item.id.ns);
    if (item.hooks.empty() && item.id.is("", "Secret") && saved != restored.by_namespace.end() &&
        saved->second.secret_values.contains(item.id.name))
      TRY(account.compare(item, release.secretive, /*mend=*/true));
  }
  return restart_users_of_secrets(client, restored);
}

// The earlier releases have other passwords, so no rollback may return to them.
void begin_again_for_restore(Record& record) {
  if (!record.healthy.empty()) record.occasion = "upgrade";
  record.healthy.clear();
  record.applied.clear();
  record.inputs.clear();
  record.retries = 0;
  record.forget_failure();
  record.step = 0;
  ++record.run;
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
  if (!record_.healthy.empty() || !restored.is_for(self_.uid)) return render_for(std::move(cluster));

  if (restored.adopter.empty()) TRY(write_restored_secrets(shared_.context.client, restored));
  const std::set<std::string> namespaces = restored.namespaces();
  const bool runs_hooks =
      annotation_in(application_, kInstallHooksChoice) == kRunInstallHooks && !status_.contains("healthyRevision");
  const auto chosen_hooks = [&](const Release& of) {
    return runs_hooks ? install_hooks_outside(of, namespaces) : std::vector<ObjectId>();
  };
  render::Cluster as_before = cluster;
  as_before.release_revision = static_cast<int>(saved.revision);
  if (saved.time_s != 0) as_before.now = WallTime(seconds(saved.time_s));
  Result<Release> release = render_for(std::move(as_before));
  const bool is_same = release && saved.is_continued_by(*release, json::str(release->provenance, "inputs")) &&
                       chosen_hooks(*release).empty() && !has_upgrade_hook_outside(*release, namespaces);
  if (!is_same) {
    cluster.release_revision =
        std::max(cluster.release_revision, static_cast<int>(std::max(saved.revision, saved.run)) + 1);
    release = TRY(render_for(std::move(cluster)));
    select_install_hooks(*release, chosen_hooks(*release));
  }
  release->provenance["restored"] = restored_mark(restored, application_);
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
      begins_again = !TRY(unrecorded_runs(client, restored, *current_)).empty();
  } else if (restored.adopter.empty()) {
    begins_again = std::ranges::any_of(namespaces, [&](const auto& ns) { return restored.by_namespace.contains(ns); });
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
  // Restored claims need their classes.
  for (const Release::Item& item : current_->items)
    if (item.hooks.empty() && item.id.is("storage.k8s.io", "StorageClass"))
      TRY(create_if_missing(account_, item.object(), current_->secretive));
  // The interest starts a watch, so it is noted only now, and the schedules are read again after that.
  shared_.interests.note(api::make_key(self_.ns, self_.name), api::site_backups::schedules(), Interests::kAny);
  const std::string pending = TRY(pending_restore(shared_.context.client, namespaces));
  return pending.empty() ? Health() : waiting_for_restore(pending);
}

Result<Health> ApplicationPass::continue_restored_release() {
  RestoredRelease restored =
      TRY(find_restored_release(shared_.context.client, account_, api::make_key(self_.ns, self_.name), *current_));
  if (TRY(awaits_install_decision(restored))) return waiting_for_restore(findings_.obstacle_message);
  const bool is_restored = restored.is_for(self_.uid);
  const Health rendering = waiting_for_restore("it has to be rendered with what was restored");
  if (current_->looked_up && (is_restored || steps_before_restore(*current_) > 1)) {
    // It may have looked for its Secrets before they were restored.
    const bool renders_again = !std::exchange(memory_.rendered_after_restore, true);
    if (renders_again) {
      memory_.rendered_for = record_.inputs = "";
      again_in(milliseconds(1));
    }
    if (renders_again || !latest_ || record_.latest != record_.current) return rendering;
  }
  const std::string mark = restored_mark(restored, application_);
  if (is_restored && json::str(current_->provenance, "restored") != mark) {
    // Without a latest release there is an obstacle, and its end causes a pass.
    if (!latest_) return rendering;
    const bool is_rendered = json::str(latest_->provenance, "restored") == mark;
    if (!is_rendered) memory_.rendered_for = record_.inputs = "";
    if (!is_rendered || record_.latest == record_.current) again_in(milliseconds(1));
    return rendering;
  }
  // Helm's records may have been restored too. The steps that follow depend on the occasion.
  if (const std::string occasion = occasion_for(*current_); occasion != record_.occasion && occasion != "install") {
    record_.occasion = occasion;
    again_in(milliseconds(1));
    return rendering;
  }
  if (!is_restored) return Health();

  if (restored.adopter.empty()) TRY(adopt_restored_release(restored));
  return recreate_what_hooks_expect(restored.merged());
}

// Running a hook may destroy restored data, and skipping it may leave the release incomplete.
Result<bool> ApplicationPass::awaits_install_decision(RestoredRelease& restored) {
  const std::string choice = annotation_in(application_, kInstallHooksChoice);
  if (choice == kRunInstallHooks || status_.contains("healthyRevision")) return false;
  const bool is_restored = restored.is_for(self_.uid);
  const std::vector<ObjectId> hooks = is_restored ? install_hooks_outside(*current_, restored.namespaces())
                                                  : TRY(unrecorded_runs(shared_.context.client, restored, *current_));
  if (hooks.empty()) return false;
  if (choice != kSkipInstallHooks) {
    // A fault would make the hub roll back a commit that is not to blame.
    hinder(
        "RestoreUndecided",
        "annotate the Application " + restored.application + " with " + kInstallHooksChoice +
            "=skip or =run: " + hooks[0].text() +
            (is_restored ? " is an install hook outside the restored namespaces" : " may have run before the backup"),
        /*fault=*/false);
    return true;
  }
  if (is_restored) return false;
  restored = with_successor(std::move(restored), false);
  for (const ObjectId& hook : hooks) restored.by_namespace[hook.ns].lists_all_jobs = false;
  TRY(restored.write(shared_.context.client));
  return false;
}

Status ApplicationPass::adopt_restored_release(RestoredRelease& restored) {
  const SavedRelease saved = restored.merged();
  TRY(restart_with_restored_secrets(shared_.context.client, account_, restored, *current_));
  record_.run = std::max({record_.run, saved.run + 1, saved.revision + 1});
  for (Record::Entry& entry : record_.objects) entry.on_trial = false;
  add_dropped_secrets(record_, restored);
  pin_unknown_job_templates(restored, *current_);
  TRY(save());
  for (auto& entry : restored.by_namespace) entry.second.secret_values = nullptr;
  restored.adopter = self_.uid;
  TRY(restored.write(shared_.context.client));
  tell(false, "Restored",
       record_.occasion == "restore" ? "the release is restored from a backup, so no hooks run"
                                     : "the release of a backup is upgraded, so no install hooks run on its data");
  if (status_.contains("healthyRevision")) return {};
  for (const std::string& ns : uninitialized_namespaces(*current_, restored.namespaces()))
    tell(true, "NotRestored", "its claims in the namespace " + ns + " are empty, and install hooks are skipped");
  return {};
}

// A Job without a TTL would still exist on the replaced machine, so later upgrades do not create it either.
Result<bool> ApplicationPass::has_completed_before_restore(const Release::Item& job, bool has_ttl) {
  if (record_.occasion == "restore" && record_.healthy.empty() && !current_->provenance.contains("restored")) {
    record_.jobs.set(shared_.releases.digest(job.text), Health());  // A rollback has brought the Application back.
    return true;
  }
  if (has_ttl && !record_.healthy.empty()) return false;
  const RestoredRelease restored =
      TRY(RestoredRelease::read(shared_.context.client, api::make_key(self_.ns, self_.name)));
  const auto saved = restored.by_namespace.find(job.id.ns);
  if (restored.adopter != self_.uid || saved == restored.by_namespace.end() || !saved->second.has_completed(job))
    return false;
  const std::string digest = shared_.releases.digest(job.text);
  if (!saved->second.jobs.contains(job.id.key()) && !record_.jobs.find(digest))
    tell(true, "JobSkipped", job.id.text() + " is not run, because it may have run before the backup");
  record_.jobs.set(digest, Health());
  return true;
}

// Creates what install hooks would have left, and the workloads of the backup if an upgrade hook may need them.
Result<Health> ApplicationPass::recreate_what_hooks_expect(const SavedRelease& saved) {
  const bool needs_release =
      record_.occasion == "upgrade" && std::ranges::any_of(current_->items, expects_running_release);
  for (const Release::Item& item : current_->items)
    if (is_left_by_install(item, rules_) || (needs_release && item.hooks.empty() && is_passive(item.id)))
      TRY(create_if_missing(account_, item.object(), current_->secretive));
  Health health;
  for (const Release::Item& item : current_->items) {
    const auto manifest = saved.workloads.find(item.id.key());
    if (!needs_release || !item.hooks.empty() || manifest == saved.workloads.end()) continue;
    const Json live = TRY(create_if_missing(account_, TRY(json::parse_json(manifest->second)), current_->secretive));
    const WallTime created = parse_rfc3339(json::str(live, {"metadata", "creationTimestamp"})).value_or(WallTime());
    const auto left = created + kRestoredWorkloadWait - shared_.context.clock.now();
    if (health_of(live).state == Health::kHealthy || left.count() <= 0) continue;
    again_in(left);
    health = waiting_for_restore("the upgrade's hooks wait for the restored " + item.id.text());
  }
  return health;
}

}  // namespace skerry::gitops

// How a pass continues a release that a backup has brought from another machine (../restore/README.md).
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/restore/generated_values.h"
#include "delivery/gitops/restore/pending_restores.h"
#include "delivery/gitops/restore/restored_release.h"
#include "kube/api/site_backups.h"

namespace skerry::gitops {
namespace {

// The upgrade may be the repair of a restored workload, so its hooks wait for that only so long.
constexpr seconds kRestoredWorkloadWait{120};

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

// Argo CD runs Helm's install hooks in every sync, and so it would in the upgrade of a restored release.
void disable_install_hooks(Release& release) {
  for (Release::Item& item : release.items) {
    if (item.hooks.empty() || is_passive(item.id)) continue;
    const std::string events = annotation_in(item.object(), "helm.sh/hook");
    if (events.find("-install") == std::string::npos || events.find("-upgrade") != std::string::npos) continue;
    for (std::string& moment : item.hooks)
      if (moment.ends_with("-upgrade")) moment = "skip";
  }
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

// An Application that was renamed since the backup is recognized by its workloads, claims and Secrets. The former
// record stays unadopted, because an Application of that name may still come, with the rest of the objects.
Result<RestoredRelease> find_restored_release(client::Client& client, Account& account, const std::string& key,
                                              const Release& release) {
  const RestoredRelease own = TRY(RestoredRelease::read(client, key));
  if (!own.by_namespace.empty()) return own;
  std::vector<RestoredRelease> others = TRY(RestoredRelease::list(client));
  for (RestoredRelease& former : others) {
    if (!former.adopter.empty() || api::split_key(former.application).first != api::split_key(key).first) continue;
    const SavedRelease saved = former.merged();
    const auto was_its = [&](const Release::Item& item) {
      if (!item.id.is("", "PersistentVolumeClaim") && !item.id.is("", "Secret"))
        return saved.workloads.contains(item.id.key());
      return annotation_in(account.get(item.id).value_or(Json()), kApplicationMark) == former.application;
    };
    if (std::ranges::none_of(release.items, was_its)) continue;
    former.application = key;
    TRY(former.write(client));
    return former;
  }
  return own;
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

  render::Cluster as_before = cluster;
  as_before.release_revision = static_cast<int>(saved.revision);
  if (saved.time_s != 0) as_before.now = WallTime(seconds(saved.time_s));
  Result<Release> release = render_for(std::move(as_before));
  const bool is_same = release && saved.is_continued_by(*release, json::str(release->provenance, "inputs"));
  if (!is_same) {
    cluster.release_revision =
        std::max(cluster.release_revision, static_cast<int>(std::max(saved.revision, saved.run)) + 1);
    release = TRY(render_for(std::move(cluster)));
    if (spec_.contains("argoCD")) disable_install_hooks(*release);
  }
  release->provenance["restored"] = restored.digest();
  release->provenance["occasion"] = is_same ? "restore" : "upgrade";
  return release;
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
  if (TRY(pending_restore(shared_.context.client, namespaces)).empty()) return Health();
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
  if (is_restored && json::str(current_->provenance, "restored") != restored.digest()) {
    // Without a latest release there is an obstacle, and its end causes a pass.
    if (!latest_) return rendering;
    const bool is_rendered = json::str(latest_->provenance, "restored") == restored.digest();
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

  const SavedRelease saved = restored.merged();
  if (restored.adopter.empty()) {
    record_.run = std::max({record_.run, saved.run + 1, saved.revision + 1});
    for (Record::Entry& entry : record_.objects) entry.on_trial = false;
    pin_unknown_job_templates(restored, *current_);
    TRY(save());
    restored.adopter = self_.uid;
    TRY(restored.write(shared_.context.client));
    tell(false, "Restored",
         record_.occasion == "restore" ? "the release is restored from a backup, so no hooks run"
                                       : "the release of a backup is upgraded, so no install hooks run");
  }
  return recreate_what_hooks_expect(saved);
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

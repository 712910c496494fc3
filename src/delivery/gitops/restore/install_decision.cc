#include "delivery/gitops/restore/install_decision.h"

#include <algorithm>

#include "delivery/gitops/restore/pending_restores.h"

namespace skerry::gitops {
namespace {

// Whether it is known which Application of this cluster the former one has become.
Result<bool> is_accounted_for(client::Client& client, const std::string& former, const std::string& asking) {
  const auto [ns, name] = api::split_key(former);
  if (former != asking && client.get(applications_gvr(), ns, name)) return true;
  const RestoredRelease restored = TRY(RestoredRelease::read(client, former));
  return restored.is_adopted() || restored.merged().has_successor;
}

// The Application then continues a release in which they have run.
Status record_as_run(client::Client& client, RestoredRelease& own, bool is_restored,
                     const std::vector<ObjectId>& runs) {
  const auto before = own.by_namespace;
  own.set_has_successor(false);
  for (const ObjectId& run : runs) {
    // Another namespace would make an unchanged release look changed.
    SavedRelease& saved = is_restored ? own.by_namespace.begin()->second : own.by_namespace[run.ns];
    saved.jobs.try_emplace(run.key());
    if (!is_restored) saved.lacks_workloads = saved.workloads.empty();
  }
  return is_restored && own.by_namespace == before ? Status() : own.write(client);
}

}  // namespace

Result<std::vector<ObjectId>> runs_in_doubt(client::Client& client, const RestoredRelease& own,
                                            const Release& release) {
  if (own.is_adopted() || first_runs(release).empty()) return std::vector<ObjectId>();
  FormerSite former = TRY(FormerSite::read(client));
  for (auto entry = former.applications.begin(); entry != former.applications.end();) {
    const bool is_irrelevant = entry->second.empty() && entry->first != own.application;
    if (is_irrelevant || TRY(is_accounted_for(client, entry->first, own.application)))
      entry = former.applications.erase(entry);
    else ++entry;
  }
  // Its successor may have taken only a part of it.
  if (own.merged().has_successor) former.unrecorded.merge(own.namespaces());
  return possibly_repeated(release, own.application, former);
}

Result<InstallDecision> decide_installation(client::Client& client, const std::string& uid, const std::string& choice,
                                            RestoredRelease& own, const Release& release) {
  if (choice == kRunInstallHooks || first_runs(release).empty()) return InstallDecision();
  const bool is_restored = own.is_for(uid);
  UnreadBackups unread;
  if (!is_restored) unread = TRY(unread_backups(client));
  if (!unread.waits_for.empty()) return InstallDecision{unread.waits_for};

  std::vector<ObjectId> runs;
  if (is_restored) runs = first_runs_outside(release, own.namespaces());
  else if (unread.has_read_none) runs = first_runs(release);
  else runs = TRY(runs_in_doubt(client, own, release));
  if (runs.empty()) return InstallDecision();
  if (choice != kSkipInstallHooks)
    return InstallDecision{"annotate the Application " + own.application + " with " + kInstallHooksChoice +
                               "=skip or =run: " + runs[0].text() + " may have run on the data before",
                           true};
  if (!is_restored) own.adopter.clear();
  TRY(record_as_run(client, own, is_restored, runs));
  return InstallDecision();
}

Result<bool> skip_interrupted_job(client::Client& client, const Json& application, const Release& release,
                                  const ObjectId& job) {
  if (annotation_in(application, kInstallHooksChoice) == kRunInstallHooks) return false;
  const ObjectId id = ObjectId::of(application);
  const std::string uid = json::str(application, {"metadata", "uid"});
  RestoredRelease own = TRY(RestoredRelease::read(client, api::make_key(id.ns, id.name)));
  if (own.adopter == uid) return own.merged().jobs.contains(job.key());
  const std::vector<ObjectId> runs = TRY(runs_in_doubt(client, own, release));
  if (std::ranges::count(runs, job.key(), &ObjectId::key) == 0) return false;
  for (const Release::Item& item : release.items)
    if (std::ranges::count(runs, item.id.key(), &ObjectId::key) > 0)
      own.by_namespace[item.id.ns].jobs[item.id.key()] = job_template_digest(item);
  own.adopter = uid;
  TRY(own.write(client));
  return true;
}

}  // namespace skerry::gitops

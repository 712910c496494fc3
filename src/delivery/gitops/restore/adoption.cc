#include "delivery/gitops/restore/adoption.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/restored_secrets.h"

namespace skerry::gitops {
namespace {

// A hook that also runs before an installation cannot rely on the release's objects.
bool expects_running_release(const Release::Item& item) {
  return !is_passive(item.id) && has_moment(item, "pre-upgrade") && !has_moment(item, "pre-install");
}

bool is_left_by_install(const Release::Item& item, const ToolRules& rules) {
  const bool may_be_needed =
      is_passive(item.id) ||
      (is_long_running_workload(item.id) && is_lasting_hook(item, rules) && is_install_only_hook(item.object()));
  return runs_at_install(item) && may_be_needed && !hook_is_removed(item.object(), true, rules);
}

bool uses_claim(const Release::Item& item) {
  const Json object = item.object();
  return !claims_defined_by(item.id, object).empty() || !claims_of_workload(object).empty();
}

Result<Json> create_if_missing(Account& account, Json object, bool secretive) {
  Json live = TRY(account.get(ObjectId::of(object)));
  return live.is_null() ? account.apply(std::move(object), secretive) : live;
}

// Otherwise, no later change to such a Job would run it.
void pin_unknown_job_templates(RestoredRelease& restored, const Release& release) {
  for (auto& [ns, saved] : restored.by_namespace)
    for (const Release::Item& item : release.items)
      if (const auto job = saved.jobs.find(item.id.key()); job != saved.jobs.end() && job->second.empty())
        job->second = job_template_digest(item);
}

}  // namespace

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

void continue_record(client::Client& client, Record& record, const RestoredRelease& restored, const Release& release) {
  const SavedRelease all = restored.merged();
  record.run = std::max({record.run, all.run + 1, all.revision + 1});
  for (Record::Entry& entry : record.objects) entry.on_trial = false;
  // Such a Secret may have the only copy of the password of a claim that has left the release too.
  const bool keeps_secrets =
      (release.looked_up || all.has_lost_seed) &&
      (std::ranges::any_of(release.items, uses_claim) || may_have_restored_volumes(client, restored));
  for (const auto& [ns, saved] : restored.by_namespace)
    for (const std::string& name : saved.secrets)
      if (const ObjectId id{"v1", "Secret", ns, name}; !keeps_secrets && record.find(id) == nullptr)
        record.objects.push_back({.id = id, .leaving = true});
  record.before = std::max(record.before, record.objects.size());
}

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

Status mark_as_adopted(client::Client& client, RestoredRelease& restored, const Release& release,
                       const std::string& uid) {
  pin_unknown_job_templates(restored, release);
  for (auto& entry : restored.by_namespace) entry.second.secret_values = nullptr;
  restored.adopter = uid;
  return restored.write(client);
}

Status create_storage_classes(Account& account, const Release& release) {
  for (const Release::Item& item : release.items)
    if (item.hooks.empty() && item.id.is("storage.k8s.io", "StorageClass"))
      TRY(create_if_missing(account, item.object(), release.secretive));
  return {};
}

Result<std::vector<Json>> create_what_hooks_expect(Account& account, const Release& release, const ToolRules& rules,
                                                   const SavedRelease& saved, bool is_upgrade) {
  const bool needs_release = is_upgrade && std::ranges::any_of(release.items, expects_running_release);
  for (const Release::Item& item : release.items)
    if (is_left_by_install(item, rules) || (needs_release && item.hooks.empty() && is_passive(item.id)))
      TRY(create_if_missing(account, item.object(), release.secretive));
  std::vector<Json> workloads;
  for (const Release::Item& item : release.items) {
    const auto text = saved.workloads.find(item.id.key());
    const bool stands_in = saved.lacks_workloads && is_long_running_workload(item.id);
    if (!needs_release || !item.hooks.empty() || (text == saved.workloads.end() && !stands_in)) continue;
    Json manifest = TRY(json::parse_json(stands_in ? item.text : text->second));
    workloads.push_back(TRY(create_if_missing(account, std::move(manifest), release.secretive)));
  }
  return workloads;
}

}  // namespace skerry::gitops

// A release may change its name or namespace within one Application, or move to another Application. Install hooks and
// Jobs follow the release.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "kube/api/view.h"
#include "kube/api/volume_data.h"

namespace skerry::gitops {
namespace {

constexpr char kRenderedAsNewInstallation[] = "newInstallation";  // in a release's provenance

bool is_ordinary_in_namespace(const Release::Item& item) { return item.hooks.empty() && !item.id.ns.empty(); }

bool is_stateful(const ObjectId& id) {
  return is_long_running_workload(id) || id.is("batch", "CronJob") || (!holds_no_data(id) && !id.is_foundation());
}

bool have_common_element(const std::set<std::string>& one, const std::set<std::string>& other) {
  return std::ranges::find_first_of(one, other) != one.end();
}

// A chart that a hub has rendered arrives without the name of its release, which charts put in this label.
std::set<std::string> instances_in(const Release& release) {
  std::set<std::string> instances;
  for (const Release::Item& item : release.items)
    if (is_ordinary_in_namespace(item))
      instances.insert(item.id.ns + "/" +
                       json::str(item.object(), {"metadata", "labels", "app.kubernetes.io/instance"}));
  return instances;
}

bool has_install_hook(const Release& release) {
  return std::ranges::any_of(release.items, [](const Release::Item& item) {
    return has_moment(item, "pre-install") || has_moment(item, "post-install");
  });
}

bool is_job_of_chart(const Release::Item& item) {
  return is_ordinary_job(item) &&
         json::str(item.object(), {"metadata", "labels", "app.kubernetes.io/managed-by"}) == "Helm";
}

bool is_same_release(const Release& one, const Release& other) {
  if (!one.helm.name.empty() && !other.helm.name.empty()) return one.helm.is_same(other.helm);
  if (!has_install_hook(other) && std::ranges::none_of(other.items, is_job_of_chart)) return true;
  const std::set<std::string> before = instances_in(one), after = instances_in(other);
  return before.empty() || after.empty() || have_common_element(before, after);
}

// These would run even if the moved release is only upgraded.
std::vector<const Release::Item*> jobs_of_move(const Release& release) {
  const std::vector<ObjectId> runs = first_runs(release);
  std::vector<const Release::Item*> jobs;
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item) && std::ranges::count(runs, item.id.key(), &ObjectId::key) > 0) jobs.push_back(&item);
  return jobs;
}

// Part of a user's answer, so that it does not decide a later move too. It is the same at every site.
std::string token_of_identity(const Release& release) {
  if (!release.helm.name.empty()) return "-" + api::make_key(release.helm.ns, release.helm.name);
  const std::set<std::string> instances = instances_in(release);
  return "-" + (instances.empty() ? "" : *instances.rbegin());
}

bool has_storage_field(const Json& value) {
  if (!value.is_structured()) return false;
  for (const auto& member : value.items()) {
    const std::string& key = member.key();
    if (key.starts_with("storage") || key.starts_with("volumeClaim") || key == "persistence" || key == "volume" ||
        has_storage_field(member.value()))
      return true;
  }
  return false;
}

// Claims, directories, or a custom resource for which an operator is likely to create claims.
bool defines_storage(const Release& release) {
  const auto asks_operator = [](const Release::Item& item) {
    return is_ordinary_in_namespace(item) && !holds_no_data(item.id) &&
           has_storage_field(json::find(item.object(), "spec"));
  };
  return !namespaces_with_claims(release).empty() || !directories_of(release).empty() ||
         std::ranges::any_of(release.items, asks_operator);
}

// Those that it defines and that may have state, including the first claims of its StatefulSets.
std::vector<ObjectId> stateful_objects_of(const Release& release) {
  std::vector<ObjectId> ids;
  for (const Release::Item& item : release.items) {
    if (is_stateful(item.id) || item.id.is("", "Secret")) ids.push_back(item.id);
    if (item.id.is("", "PersistentVolumeClaim")) continue;
    for (const std::string& name : claims_defined_by(item.id, item.object()))
      ids.push_back({"v1", "PersistentVolumeClaim", item.id.ns, name});
  }
  return ids;
}

// Likewise, and the claims that it only mounts.
std::vector<ObjectId> objects_used_by(const Release& release) {
  std::vector<ObjectId> used = stateful_objects_of(release);
  for (const Release::Item& item : release.items)
    std::ranges::copy(claims_of_workload(item.object()), std::back_inserter(used));
  return used;
}

bool may_share_directory(const SavedRelease& saved, const Release& release) {
  const std::set<std::string> mounted = directories_of(release);
  return saved.directories ? have_common_element(*saved.directories, mounted) : !mounted.empty();
}

}  // namespace

// The last healthy release, if this one has another name or namespace. Otherwise null.
const Release* ApplicationPass::release_replaced_by(const Release& release) {
  if (spec_.contains("argoCD") || rules_.name == "Kustomization" || hub_rolls_back()) return nullptr;
  const Release* healthy = healthy_release();
  return healthy == nullptr || is_same_release(*healthy, release) ? nullptr : healthy;
}

// The answer may be on the definition, so that one commit gives it to a whole fleet.
std::string ApplicationPass::choice_of_definition() {
  return annotation_in(account_.neighbour(parents_.definition_of(application_)).value_or(Json()), kInstallHooksChoice);
}

bool ApplicationPass::has_chosen_for_move(const Release& release, const char* choice) {
  const std::string answer = choice + token_of_identity(release);
  return annotation_in(application_, kInstallHooksChoice) == answer || choice_of_definition() == answer;
}

std::string ApplicationPass::question_about_move(const Release& release, const ObjectId& run) const {
  const std::string token = token_of_identity(release);
  return "annotate the " + parents_.definition_of(application_).text() + " with " + kInstallHooksChoice + "=skip" +
         token + " or =run" + token + ": the release has a new name or namespace, and " + run.text() +
         " may reach its former data";
}

// Helm installs a release with another name or namespace. If it would use existing data, it is an upgrade here, because
// an install hook could destroy that. Without new storage, a hook's data is elsewhere, as in an external database.
bool ApplicationPass::is_new_installation(const Release& release) {
  const Release* former = release_replaced_by(release);
  if (former == nullptr || has_chosen_for_move(release, kSkipInstallHooks)) return false;
  if (have_common_element(directories_of(*former), directories_of(release))) return false;
  // Rendered as an upgrade, a chart may leave out the hooks that have prevented its installation.
  const bool may_hide_hooks = !release.helm.name.empty() && !former->helm.name.empty() &&
                              !release.provenance.contains(kRenderedAsNewInstallation);
  if (!defines_storage(release) && !has_chosen_for_move(release, kRunInstallHooks) &&
      (may_hide_hooks || !first_run_hooks(release).empty()))
    return false;
  return std::ranges::all_of(objects_used_by(release), [&](const ObjectId& id) {
    const Result<Json> live = account_.get(id);
    if (!live || live->is_null()) return live.has_value();
    return std::ranges::count(record_.installing, id.key()) > 0 &&
           annotation_in(*live, api::volume_data::kRestoredFrom).empty();
  });
}

// The new claims of a moved release may need its install hooks, but these may also reach the former data over the
// network. Only a user knows. If the release has to wait, the obstacle is noted.
bool ApplicationPass::awaits_decision_about_move(const Release& release, const std::string& occasion) {
  if (record_.healthy.empty() || record_.latest == record_.healthy) return false;
  if (occasion == "upgrade" && release.provenance.contains(kRenderedAsNewInstallation)) {
    forget_rendering();
    again_in(milliseconds(1));
    hinder("Progressing", "it has to be rendered as an upgrade", false);
    return true;
  }
  if (occasion != "install" || has_chosen_for_move(release, kRunInstallHooks)) return false;
  const std::vector<ObjectId> runs = first_run_hooks(release);
  if (runs.empty()) return false;
  hinder("InstallUndecided", question_about_move(release, runs[0]), false);
  return true;
}

bool ApplicationPass::is_renamed_since_backup(const RestoredRelease& restored, const Release& release) const {
  const std::string former = restored.merged().helm_release;
  return !former.empty() && !release.helm.name.empty() && former != release.helm.name && restored.is_for(self_.uid) &&
         !spec_.contains("argoCD") && !status_.contains("healthyRevision");
}

// The questions about a restore and about a move share an annotation, so an answer to the second counts for both.
std::string ApplicationPass::choice_for_restore(const RestoredRelease& restored, const Release& release) {
  std::string plain = annotation_in(application_, kInstallHooksChoice);
  if (plain != kSkipInstallHooks && is_renamed_since_backup(restored, release))
    for (const char* choice : {kSkipInstallHooks, kRunInstallHooks})
      if (has_chosen_for_move(release, choice)) return choice;
  return plain;
}

// The decision about a move, for a release that has been renamed since its backup. The provenance gets `jobsHaveRun` or
// `question`. Returns the install hooks that are to run.
std::vector<ObjectId> ApplicationPass::decide_restored_move(const RestoredRelease& restored, Release& release) {
  const SavedRelease saved = restored.merged();
  if (!is_renamed_since_backup(restored, release)) return {};
  if (choice_for_restore(restored, release) == kSkipInstallHooks) {
    release.provenance["jobsHaveRun"] = true;
    return {};
  }
  const auto is_restored = [&](const ObjectId& id) {
    const Result<Json> live = account_.get(id);
    return !live || !annotation_in(*live, api::volume_data::kRestoredFrom).empty() ||
           saved.workloads.contains(id.key()) ||
           (id.is("", "Secret") && std::ranges::count(saved.secrets, id.name) > 0);
  };
  const bool uses_former_data =
      may_share_directory(saved, release) || std::ranges::any_of(objects_used_by(release), is_restored);
  if (uses_former_data && has_install_hook(release))
    tell(true, "JobSkipped",
         "the renamed release is upgraded instead of installed, because it may use its former data");
  std::vector<ObjectId> runs = uses_former_data ? std::vector<ObjectId>() : first_runs_outside(release, {});
  for (const Release::Item* job : jobs_of_move(release))
    if (!restored.has_completed(*job)) runs.push_back(job->id);
  const bool runs_all = has_chosen_for_move(release, kRunInstallHooks);
  if (!runs_all && !runs.empty()) release.provenance["question"] = question_about_move(release, runs[0]);
  return uses_former_data ? std::vector<ObjectId>() : chosen_install_hooks(release, {}, runs_all);
}

// Before `next` begins. The claims that it leaves behind stay, so the Secrets with their passwords are not pruned
// either.
void ApplicationPass::keep_secrets_of_former_claims(const Release& next) {
  const Release* healthy = healthy_release();
  if (healthy == nullptr && !record_.healthy.empty() && next.has_chart_files()) keep_secrets_of_lost_release(next);
  if (healthy == nullptr || !healthy->has_chart_files()) return;
  const std::set<std::string> wanted = object_keys(next);
  Release dropped{.files = healthy->files, .secretive = healthy->secretive, .looked_up = healthy->looked_up};
  for (const Release::Item& item : healthy->items)
    if (item.hooks.empty() && !wanted.contains(item.id.key())) dropped.items.push_back(item);
  if (namespaces_with_claims(dropped).empty() && is_same_release(*healthy, next)) return;
  if (!needs_secrets_for_claims(shared_.context.client, account_, api::make_key(self_.ns, self_.name), dropped)) return;
  for (const Release::Item& item : dropped.items) {
    if (!may_stay_with_claim(item.object())) continue;
    if (std::erase_if(record_.objects, [&](const Record::Entry& entry) { return entry.id.key() == item.id.key(); }) > 0)
      tell(false, "Kept", item.id.text() + kStaysWithClaim);
  }
}

// A new leader or a restored server has no file of the last release.
void ApplicationPass::keep_secrets_of_lost_release(const Release& next) {
  const std::set<std::string> wanted = object_keys(next);
  std::erase_if(record_.objects, [&](const Record::Entry& entry) {
    if (!entry.id.is("", "Secret") || wanted.contains(entry.id.key())) return false;
    const Result<Json> live = account_.get(entry.id);
    if ((live && !may_stay_with_claim(*live)) || !may_have_claims_in(account_, entry.id.ns)) return false;
    tell(false, "Kept", entry.id.text() + kStaysWithClaim);
    return true;
  });
}

// Their digests.
std::set<std::string> ApplicationPass::jobs_skipped_in_move(const Release& release) {
  std::set<std::string> digests;
  if (release_replaced_by(release) != nullptr && has_chosen_for_move(release, kSkipInstallHooks))
    for (const Release::Item* job : jobs_of_move(release)) digests.insert(shared_.releases.digest(job->text));
  return digests;
}

// Before the release begins.
void ApplicationPass::note_change_of_identity(const Release& release, const std::string& occasion) {
  if (occasion == "install" && !record_.healthy.empty()) {
    record_.installing.clear();
    for (const ObjectId& id : stateful_objects_of(release)) record_.installing.push_back(id.key());
  } else if (occasion == "upgrade" && has_install_hook(release) &&
             (record_.healthy.empty() ? continues_other_application(release).value_or(false)
                                      : release_replaced_by(release) != nullptr)) {
    tell(true, "JobSkipped", "no install hooks run, because the release may use objects or data that exist already");
  }
}

// A chart may refuse to be rendered as an upgrade without its Secrets, so the installation is tried first.
std::optional<Release> ApplicationPass::render_new_installation(const Inputs& inputs, const tree::Tree& files,
                                                                render::Cluster cluster,
                                                                std::vector<std::string>& warnings) {
  if (record_.healthy.empty() || !current_ || current_->helm.name.empty() || spec_.contains("argoCD"))
    return std::nullopt;
  if (record_.installing.empty() && current_->helm.name == inputs.recipe.release_name &&
      current_->helm.ns == inputs.recipe.target_namespace)
    return std::nullopt;
  cluster.release_revision = 1;
  Result<Release> release = render_release(inputs, files, std::move(cluster), warnings);
  if (release) release->interpret(rules_);
  if (release) release->provenance[kRenderedAsNewInstallation] = true;
  if (!release || !is_new_installation(*release)) return std::nullopt;
  return std::move(*release);
}

// A chart that a hub has rendered has no Helm records, so only its objects show that its Application was renamed.
Result<bool> ApplicationPass::continues_other_application(const Release& release) {
  if (!release.helm.name.empty() || rules_.name != ToolRules().name) return false;
  for (const Release::Item& item : release.items) {
    if (!item.hooks.empty() || !is_stateful(item.id)) continue;
    const Result<Json> live = account_.get(item.id);
    // Other kinds may depend on a server that this release has to start.
    if (!live && is_server_failure(live.error()) && has_backed_up_state(item.id)) return live.error();
    const std::string owner = annotation_in(live.value_or(Json()), kApplicationMark);
    if (!owner.empty() && owner != api::make_key(self_.ns, self_.name)) return true;
  }
  return false;
}

// A completed Job that moves here may have been deleted already, so only its former Application knows that it has run.
Status ApplicationPass::inherit_job_results(const Release& release) {
  if (rules_.reruns_jobs != ToolRules::Rerun::kNever) return {};
  std::map<std::string, ObjectId> added;  // by digest
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item)) added[shared_.releases.digest(item.text)] = item.id;
  if (current_)
    for (const std::string& digest : job_digests(*current_)) added.erase(digest);
  if (added.empty()) return {};
  const api::List applications = TRY(shared_.context.client.list(applications_gvr(), self_.ns));
  for (const api::ObjectPtr& application : applications.items) {
    if (application->meta().uid == self_.uid) continue;
    const JobResults theirs = JobResults::from_json(
        api::untyped_view(*application).member("status").member("progress").member("jobs").to_json());
    for (const auto& [digest, id] : added)
      if (record_.jobs.inherit(theirs, digest))
        tell(true, "JobSkipped",
             id.text() + " is not run, because it has completed in the Application " + application->key());
  }
  return {};
}

}  // namespace skerry::gitops

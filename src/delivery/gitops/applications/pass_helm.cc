// What a pass tells Helm about the release of a chart, and what it learns from Helm.
#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/charts/helm_history.h"
#include "delivery/gitops/restore/saved_release.h"

namespace skerry::gitops {
namespace {

constexpr char kHelmStorageNamespace[] = "skerry.io/helm-storage-namespace";

std::string helm_storage_namespace(const Json& application, const std::string& release_namespace) {
  const std::string chosen = annotation_in(application, kHelmStorageNamespace);
  return chosen.empty() ? release_namespace : chosen;
}

// Whether the Secrets with its values and its age keys are all in that namespace.
bool has_secrets_only_in(const Json& application, const std::string& ns) {
  const std::string own = json::str(application, {"metadata", "namespace"});
  const Json& spec = json::find(application, "spec");
  for (const auto& [part, list] :
       {std::pair("helm", "valuesFrom"), std::pair("flux", "valuesAt"), std::pair("flux", "substituteFrom")})
    for (const Json& reference : json::list_of(json::find(spec, part), list))
      if (json::str(reference, "kind") == "Secret" && json::str(reference, "namespace", own) != ns) return false;
  return !spec.contains("decryption") || json::str(spec, {"decryption", "namespace"}, own) == ns;
}

}  // namespace

Result<HelmHistory> ApplicationPass::helm_history(const std::string& ns, const std::string& name) {
  // Argo CD only renders a chart.
  if (name.empty() || spec_.contains("argoCD")) return Error(Reason::kNotFound, "it is not a Helm release");
  return HelmHistory::read(account_.client(), helm_storage_namespace(application_, ns), name, self_.uid);
}

// 1 for an installation.
Result<int64_t> ApplicationPass::next_helm_revision(const std::string& ns, const std::string& name) {
  const auto history = helm_history(ns, name);
  if (!history && is_server_failure(history.error())) return history.error();
  if (record_.healthy.empty() && record_.occasion != "upgrade") {
    const bool reinstalls = rules_.reinstalls_failed_release;
    if (!history || (!history->was_installed_by_another(!reinstalls) && !TRY(history->is_recorded_in_config_maps())))
      return 1;
  }
  return std::max({int64_t{1}, record_.run, history ? history->last_version() : 0}) + 1;
}

// As with `helm upgrade --install`, a release that Helm has installed does not run its install hooks again.
Result<const char*> ApplicationPass::occasion_for(const Release& release) {
  if (!record_.healthy.empty()) return is_new_installation(release) ? "install" : "upgrade";
  if (const std::string restored = json::str(release.provenance, "occasion"); !restored.empty())
    return restored == "restore" ? "restore" : "upgrade";
  if (record_.occasion == "restore") return record_.latest == record_.current ? "restore" : "upgrade";
  if (record_.occasion == "upgrade" || TRY(continues_other_application(release))) return "upgrade";
  return TRY(next_helm_revision(release.helm.ns, release.helm.name)) > 1 ? "upgrade" : record_.next_occasion();
}

// The Kustomization or HelmRelease, if Flux's controllers have handed it over. Otherwise null.
Result<Json> ApplicationPass::adopted_definition() {
  if (!spec_.contains("flux")) return Json();
  Json definition = TRY(account_.neighbour(parents_.definition_of(application_)));
  return annotation_in(definition, kAdoptedFromFlux).empty() ? Json() : definition;
}

Result<Json> ApplicationPass::helm_record_of_flux(const Release& release) {
  if (release.helm.name.empty()) return Json();
  return TRY(helm_history(release.helm.ns, release.helm.name)).last_record_of_helm();
}

// Record::rewritten for a run of `next`. It includes what an unfinished run has not written.
Json ApplicationPass::paths_to_rewrite(const Release& next) const {
  Json all;
  if (!rules_.ignores_only_drift) return all;
  std::map<std::string, const Release::Item*> before;
  if (current_)
    for (const Release::Item& item : current_->items) before[item.id.key()] = &item;
  const Json& rules = json::find(spec_, "ignore");
  for (const Release::Item& item : next.items) {
    const std::string key = item.id.key();
    std::vector<std::string> paths;
    if (const auto old = before.find(key); old != before.end()) {
      if (old->second->text != item.text) paths = changed_paths(old->second->object(), item.object(), rules);
    } else if (!item.id.is("", "ConfigMap") && !item.id.is("", "Secret")) {  // These may have restored values.
      if (const Json object = item.object(); is_ignored_whole(object, rules) || disables_drift_detection(object))
        paths = {"", "/*"};
    }
    for (std::string& path : json::strings(json::find(record_.rewritten, key))) paths.push_back(std::move(path));
    if (!paths.empty()) all[key] = std::set<std::string>(paths.begin(), paths.end());
  }
  return all;
}

// The Application does not depend on it: its account may have no rights on Secrets.
void ApplicationPass::record_for_helm() {
  if (!current_ || findings_.suspended) return;
  // A restore may yet bring records with the same names.
  if (record_.healthy.empty() && record_.step < steps_before_restore(*current_)) return;
  // Other values may have given the same objects.
  const Release& release = latest_ && record_.latest == record_.current ? *latest_ : *current_;
  const bool repairs = json::str(spec_, "drift") == "Repair";
  if (release.helm.name.empty() || (!repairs && findings_.health.state == Health::kMissing)) return;

  const std::string& occasion = record_.occasion;
  HelmHistory::Wanted wanted{.state = shared_.releases.digest(std::to_string(record_.run) + release.helm.description),
                             .repairs = repairs,
                             .follows_failure = record_.has_returned(),
                             .now = shared_.context.clock.now()};
  HelmRevision& revision = wanted.revision;
  revision.version = record_.run;
  revision.status = record_.failed == record_.current ? "failed"
                    : hook_is_running()               ? "pending-" + (occasion == "restore" ? "install" : occasion)
                                                      : "deployed";
  revision.description = (occasion == "install"   ? "Installed"
                          : occasion == "upgrade" ? "Upgraded"
                          : occasion == "restore" ? (continues_flux_release(*current_) ? "Adopted" : "Restored")
                                                  : "Rolled back") +
                         (" by the Application " + api::make_key(self_.ns, self_.name));
  // Only who can read the Secrets that the values came from may find them in the record.
  if (release.helm.has_secret_values &&
      !has_secrets_only_in(application_, helm_storage_namespace(application_, release.helm.ns)))
    revision.public_values = json::find(spec_, {"helm", "values"});

  auto history = helm_history(release.helm.ns, release.helm.name);
  const Status recorded = history ? history->record(release, std::move(wanted)) : history.error();
  if (history)
    for (const int64_t version : {history->last_version(), history->last_version() + 1})
      shared_.interests.note(api::make_key(self_.ns, self_.name), api::kSecrets, history->secret_key(version));
  if (recorded || recorded.error().is(Reason::kNotFound)) return;
  const Error& error = recorded.error();
  const bool is_race = error.is(Reason::kConflict) || error.is(Reason::kAlreadyExists);
  if (error.is(Reason::kConflict) || error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout)) retry_ = true;
  if (!is_race && std::exchange(memory_.helm_record_error, error.message) != error.message)
    tell(false, "NotRecordedForHelm", "`helm list` does not show this revision: " + error.message);
}

void ApplicationPass::remove_helm_records(const Release& release) {
  auto history = helm_history(release.helm.ns, release.helm.name);
  if (!history) return;
  if (const Status removed = history->remove(); !removed)
    tell(true, "Kept", "cannot delete Helm's records of the release: " + removed.error().message);
}

}  // namespace skerry::gitops

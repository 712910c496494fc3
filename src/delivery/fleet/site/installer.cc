#include "delivery/fleet/site/installer.h"

#include "delivery/fleet/protocol/parcel.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/transfer.h"
#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/own/chore.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

// "commit/package": the commit with which this package first came, and the beginning of its digest.
constexpr char kHubRevision[] = "skerry.io/hub-revision";
constexpr char kHubSpec[] = "skerry.io/hub-spec";  // a digest
constexpr std::string_view kHubSourcePrefix = "hub-";

std::string hub_note(const Json& object, const char* key) {
  return json::str(object, {"metadata", "annotations", key});
}

std::string package_mark(const tree::Digest& digest) { return "/" + digest.substr(0, 8); }

std::string spec_version(const api::ObjectPtr& object) {
  return object ? object->meta().uid + std::to_string(object->meta().generation) : "";
}

InstalledApplication state_of_installed(const std::string& name, const Json& application) {
  const Json& status = json::find(application, "status");
  const std::string revision = hub_note(application, kHubRevision), phase = json::str(status, "phase");
  const std::string_view state = application_verdict(application, revision);
  // Until the controller has seen a new revision or a retry, the status still describes the last failure.
  if (state == kSiteProgressing && (phase == "Failed" || phase == "RolledBack")) return {name, revision, state};
  const std::string reason = json::str(api::find_condition(application, "Ready"), "reason");
  return {.name = name,
          .revision = revision,
          .state = state,
          .phase = phase,
          .message = state == kSiteProgressing && reason == "Synced" ? "" : json::str(status, "message"),
          .cause = json::str(status, {"progress", "cause"}),
          .is_about_health = reason == "Unhealthy" || reason == "HealthCheckFailed" || reason == "RolledBack"};
}

}  // namespace

std::vector<std::string> applications_in(const tree::Tree& whole) {
  std::vector<std::string> names;
  for (const tree::File& file : whole.below(kListings)) names.push_back(file.path.substr(sizeof kListings - 1));
  return names;
}

Result<std::vector<api::ObjectPtr>> Installer::list_own(const api::Gvr& gvr) {
  api::Options options;
  options.label_selector = kFromHub;
  return TRY(client_.list(gvr, gitops::kAdministratorsNamespace, options)).items;
}

Result<api::ObjectPtr> Installer::find_own(const api::Gvr& gvr, const std::string& name) {
  auto found = client_.get(gvr, gitops::kAdministratorsNamespace, name);
  if (!found && found.error().is(Reason::kNotFound)) return api::ObjectPtr();
  if (found && api::find_label((*found)->meta().labels, kFromHub) == nullptr)
    return Error(Reason::kAlreadyExists,
                 gvr.resource + "/" + name + " in kube-system already exists and is not managed by the hub");
  return found;
}

Result<std::vector<std::string>> Installer::installed() {
  const auto own = TRY(list_own(gitops::applications_gvr()));
  std::vector<std::string> names;
  for (const api::ObjectPtr& application : own)
    if (!application->meta().deleting) names.push_back(application->meta().name);
  return names;
}

// Makes its Source, which tells the other Applications what is coming.
Status Installer::announce(const std::string& name, const tree::Tree& whole) {
  const std::string source_name = std::string(kHubSourcePrefix) + name;
  const std::string mark = package_mark(whole.find(kListings + name)->digest);
  TRY(find_own(gitops::applications_gvr(), name));
  const api::ObjectPtr source = TRY(find_own(gitops::sources_gvr(), source_name));
  if (source && hub_note(source->json(), gitops::kExpectedRevision) == mark) return {};
  Json wanted;
  wanted["metadata"]["labels"][kFromHub] = "true";
  wanted["metadata"]["annotations"][gitops::kExpectedRevision] = mark;
  wanted["spec"]["supplied"]["by"] = "the hub";
  return gitops::apply_own(client_, gitops::sources_gvr(), "Source", source_name, std::move(wanted));
}

Result<api::ObjectPtr> Installer::install_one(const std::string& name, const tree::Tree& whole,
                                              const std::string& revision) {
  const std::string source_name = std::string(kHubSourcePrefix) + name;
  const tree::Digest& digest = whole.find(kListings + name)->digest;
  api::ObjectPtr application = TRY(find_own(gitops::applications_gvr(), name));
  api::ObjectPtr source = TRY(client_.get(gitops::sources_gvr(), gitops::kAdministratorsNamespace, source_name));
  const auto all_of_it = [&] { return digest + spec_version(application) + spec_version(source); };
  if (done_[name] == all_of_it() || (application && application->meta().deleting)) return application;

  const tree::Tree package = whole.subtree(kPackages + name);
  const tree::Tree files = TRY(files_of_parcel(package));
  const std::string spec = TRY(package.read(kSpecFile)), mark = package_mark(digest);
  const Json before = application ? application->json() : Json();
  const std::string since =
      hub_note(before, kHubRevision).ends_with(mark) ? hub_note(before, kHubRevision) : revision + mark;
  Json wanted;
  wanted["metadata"]["labels"][kFromHub] = "true";
  wanted["spec"] = json::object_or_empty(TRY(json::parse_json(spec)));
  wanted["spec"]["source"] = source_name;
  if (application && hub_note(before, kHubSpec) != tree::digest_of(spec)) {
    // The old spec with the new files is nothing that any commit has said.
    Json resting = wanted;
    resting["spec"]["suspend"] = true;
    TRY(gitops::apply_own(client_, gitops::applications_gvr(), "Application", name, std::move(resting)));
  }
  TRY(sources_.supply(source->key(), {.tree = files, .revision = since}));
  wanted["metadata"]["annotations"][kHubRevision] = since;
  wanted["metadata"]["annotations"][kHubSpec] = tree::digest_of(spec);
  TRY(gitops::apply_own(client_, gitops::applications_gvr(), "Application", name, std::move(wanted)));
  application = TRY(client_.get(gitops::applications_gvr(), gitops::kAdministratorsNamespace, name));
  done_[name] = all_of_it();
  return application;
}

// A Source goes after its Application, which may need it to the end.
Status Installer::remove_others(const tree::Tree& whole) {
  const std::vector<std::string> names = TRY(installed());
  for (const std::string& name : names)
    if (!whole.has(kListings + name))
      TRY(client_.remove(gitops::applications_gvr(), gitops::kAdministratorsNamespace, name));
  const auto sources = TRY(list_own(gitops::sources_gvr()));
  for (const api::ObjectPtr& source : sources) {
    if (!source->meta().name.starts_with(kHubSourcePrefix)) continue;
    const std::string name = source->meta().name.substr(kHubSourcePrefix.size());
    if (whole.has(kListings + name) || client_.get(gitops::applications_gvr(), gitops::kAdministratorsNamespace, name))
      continue;
    TRY(client_.remove(gitops::sources_gvr(), gitops::kAdministratorsNamespace, source->meta().name));
    done_.erase(name);
  }
  return {};
}

Result<std::vector<InstalledApplication>> Installer::install(const tree::Tree& whole, const std::string& revision,
                                                             bool is_rollback) {
  const std::vector<std::string> names = applications_in(whole);
  std::map<std::string, Status> announced;
  bool all_announced = true;
  for (const std::string& name : names) {
    sources_.set_rolls_back(api::make_key(gitops::kAdministratorsNamespace, std::string(kHubSourcePrefix) + name),
                            is_rollback);
    const Status& done = announced[name] = announce(name, whole);
    if (!done && !done.error().is(Reason::kAlreadyExists)) return done.error();
    all_announced = all_announced && done;
  }
  // First, so that their successors may take their objects; and not while a successor is unknown to them.
  Status removed = all_announced ? remove_others(whole) : Status();
  std::vector<InstalledApplication> states;
  for (const std::string& name : names) {
    const auto made = announced[name] ? install_one(name, whole, revision) : announced[name].error();
    if (made) states.push_back(state_of_installed(name, (*made)->json()));
    else states.push_back({.name = name, .state = kSiteDegraded, .message = made.error().message});
  }
  TRY(std::move(removed));
  return states;
}

Status Installer::retry(InstalledApplication& application, WallTime now) {
  Json patch;
  patch["metadata"]["annotations"][gitops::kSyncRequested] = "retry-" + format_rfc3339(now, 6);
  TRY(client_.patch(gitops::applications_gvr(), gitops::kAdministratorsNamespace, application.name,
                    api::PatchType::kMerge, std::move(patch)));
  LOG_INFO("site", "retrying the application " << application.name);
  application = {application.name, application.revision, kSiteProgressing};
  return {};
}

}  // namespace skerry::fleet

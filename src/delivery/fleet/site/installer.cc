#include "delivery/fleet/site/installer.h"

#include "delivery/fleet/protocol/parcel.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/requirements/requirements.h"
#include "delivery/fleet/site/descendants.h"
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
constexpr char kSiteAgeKeys[] = "gitops-age";      // as --gitops-age-key-file creates it

std::string hub_note(const Json& object, const char* key) {
  return json::str(object, {"metadata", "annotations", key});
}

std::string source_name_in(const tree::Tree& whole, const std::string& application) {
  return hub_source_name(application, whole.has(kPackages + application + "/" + kRepositorySpecFile));
}

std::string package_mark(const tree::Digest& digest) { return "/" + digest.substr(0, 8); }

std::string spec_version(const api::ObjectPtr& object) {
  return object ? object->meta().uid + std::to_string(object->meta().generation) : "";
}

// An Application that a rollback deletes stays as long as it has objects to report.
InstalledApplication state_of_undone(const api::Object& application) {
  const Json ready = api::find_condition(application.json(), "Ready");
  const std::string& name = application.meta().name;
  if (json::str(ready, "reason") != "RollbackIncomplete") return {.name = name, .state = kSiteProgressing};
  return {.name = name, .state = kSiteDegraded, .message = json::str(ready, "message")};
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

Status Installer::pin_remotes(const tree::Tree& whole, const std::string& revision,
                              const std::function<tree::Tree()>& former, bool is_rollback) {
  if (const std::string bundle = whole.digest() + (is_rollback ? "<" : "") + (former ? "+" : ""); bundle != pinned_) {
    const BundleRemotes remotes = TRY(BundleRemotes::from_entries(whole.subtree(kRemotes)));
    requirements_ = remotes.requirements;
    TRY(install_requirements(client_, Requirements::from_json(requirements_)));
    // A hub that sends no pins, such as an older one, leaves all fetching to the site.
    std::vector<gitops::Pin> pins;
    if (former && !remotes.pins.empty())
      pins = BundleRemotes::from_entries(former().subtree(kRemotes)).value_or(BundleRemotes()).pins;
    std::erase_if(pins, [](const gitops::Pin& pin) { return !pin.files; });
    repositories_.clear();
    for (const std::string& name : applications_in(whole)) {
      const std::string source = api::make_key(gitops::kAdministratorsNamespace, source_name_in(whole, name));
      pins.push_back({source});
      for (const gitops::Pin& pin : remotes.pins)
        if (pin.source == source && pin.origin.empty() && pin.files) repositories_[name] = pin.files->tree;
    }
    pins.insert(pins.end(), remotes.pins.begin(), remotes.pins.end());
    for (gitops::Pin& pin : pins)
      if (pin.files && pin.files->revision.empty())
        pin.files->revision = revision + package_mark(pin.files->tree.digest());
    sources_.hub_link().set_installing(true);
    sources_.hub_link().set_pins(pins, is_rollback, /*has_arrived=*/!former);
    sources_.hub_link().end_loading();
    pinned_ = bundle;
    return {};
  }
  return install_requirements(client_, Requirements::from_json(requirements_));
}

tree::Digest Installer::digest_of_package(const std::string& name, const tree::Tree& whole) const {
  const tree::Digest& listing = whole.find(kListings + name)->digest;
  const auto repository = repositories_.find(name);
  return repository == repositories_.end() ? listing : tree::digest_of(listing + repository->second.digest());
}

Result<std::string> Installer::spec_of_repository(const tree::Tree& package) {
  const std::string text = TRY(package.read(kRepositorySpecFile));
  Json spec = json::object_or_empty(TRY(json::parse_json(text)));
  const Json keys =
      TRY(gitops::value_if_there(client_.get(api::kSecrets, gitops::kAdministratorsNamespace, kSiteAgeKeys)));
  if (!keys.is_null())
    spec["decryption"] = {{"secretName", kSiteAgeKeys}, {"namespace", gitops::kAdministratorsNamespace}};
  return json::dump(spec);
}

// Makes its Source, which tells the other Applications what is coming.
Status Installer::announce(const std::string& name, const tree::Tree& whole) {
  const std::string source_name = source_name_in(whole, name);
  const std::string mark = package_mark(digest_of_package(name, whole));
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
  const std::string source_name = source_name_in(whole, name);
  const tree::Digest digest = digest_of_package(name, whole);
  const auto repository = repositories_.find(name);
  const bool is_repository = repository != repositories_.end();
  std::string spec;
  if (is_repository) spec = TRY(spec_of_repository(whole.subtree(kPackages + name)));
  api::ObjectPtr application = TRY(find_own(gitops::applications_gvr(), name));
  api::ObjectPtr source = TRY(client_.get(gitops::sources_gvr(), gitops::kAdministratorsNamespace, source_name));
  const auto all_of_it = [&, spec] { return digest + spec + spec_version(application) + spec_version(source); };
  if (done_[name] == all_of_it() || (application && application->meta().deleting)) return application;

  const tree::Tree package = whole.subtree(kPackages + name);
  tree::Tree files = is_repository ? repository->second : tree::Tree();
  if (!is_repository) {
    files = TRY(files_of_parcel(package));
    spec = TRY(package.read(kSpecFile));
  }
  const std::string mark = package_mark(digest);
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
    const std::string& own = source->meta().name;
    const std::string name = own.substr(own.starts_with(kHubSourcePrefix) ? kHubSourcePrefix.size() : 0);
    if (whole.has(kListings + name) && source_name_in(whole, name) == own) continue;
    const Json application =
        TRY(gitops::value_if_there(client_.get(gitops::applications_gvr(), gitops::kAdministratorsNamespace, name)));
    if (json::str(application, {"spec", "source"}) == own) continue;
    TRY(client_.remove(gitops::sources_gvr(), gitops::kAdministratorsNamespace, source->meta().name));
    done_.erase(name);
  }
  return {};
}

Result<std::vector<InstalledApplication>> Installer::install(const tree::Tree& whole, const std::string& revision) {
  const std::vector<std::string> names = applications_in(whole);
  std::map<std::string, Status> announced;
  bool all_announced = true;
  for (const std::string& name : names) {
    const Status& done = announced[name] = announce(name, whole);
    if (!done && !done.error().is(Reason::kAlreadyExists)) return done.error();
    all_announced = all_announced && done;
  }
  // First, so that their successors may take their objects; and not while a successor is unknown to them.
  Status removed = all_announced ? remove_others(whole) : Status();
  std::vector<InstalledApplication> states;
  for (const std::string& name : names) {
    const auto made = announced[name] ? install_one(name, whole, revision) : announced[name].error();
    const Json application = made ? (*made)->json() : Json();
    if (made) states.push_back(state_of_application(name, application, hub_note(application, kHubRevision)));
    else states.push_back({.name = name, .state = kSiteDegraded, .message = made.error().message});
  }
  sources_.hub_link().set_installing(false);
  TRY(std::move(removed));
  if (!sources_.hub_link().is_rollback()) return states;
  const auto own = TRY(list_own(gitops::applications_gvr()));
  for (const api::ObjectPtr& application : own)
    if (application->meta().deleting && !whole.has(kListings + application->meta().name))
      states.push_back(state_of_undone(*application));
  return states;
}

Status Installer::retry(InstalledApplication& application, WallTime now) {
  Json patch;
  patch["metadata"]["annotations"][gitops::kSyncRequested] = "retry-" + format_rfc3339(now, 6);
  const auto key = api::split_key(application.name);
  TRY(client_.patch(gitops::applications_gvr(), key.first.empty() ? gitops::kAdministratorsNamespace : key.first,
                    key.second, api::PatchType::kMerge, std::move(patch)));
  LOG_INFO("site", "retrying the application " << application.name);
  application = {application.name, application.revision, kSiteProgressing};
  return {};
}

}  // namespace skerry::fleet

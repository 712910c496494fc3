#include "delivery/gitops/restore/confined_releases.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/flux/kinds.h"
#include "kube/api/object.h"

namespace skerry::gitops {
namespace {

// A scheduled backup also has the templates of the completed Jobs.
void add_recorded_jobs(SavedRelease& saved, const Json& recorded, const std::string& ns) {
  const auto known = SavedRelease::from_json(recorded);
  const std::string prefix = ObjectId{"batch/v1", "Job", ns, ""}.key();
  for (const auto& [key, digest] : known.jobs)
    if (key.starts_with(prefix)) saved.jobs[key] = digest;
  saved.lists_all_jobs = known.lists_all_jobs;
}

std::string application_of_helm_release(const Json& release) {
  return api::make_key(flux::generated_namespace(release), flux::generated_name(ObjectId::of(release)));
}

// For the Application of each HelmRelease, that of its copy in `ns`. It is empty if the copy has another target.
std::map<std::string, std::string> copied_helm_releases(const Json& contents, const std::string& ns) {
  std::map<std::string, std::string> copies;
  for (const Json& object : json::list_of(contents, "objects")) {
    if (!flux::is_flux_object(ObjectId::of(object), "HelmRelease")) continue;
    Json copy = object;
    copy["metadata"]["namespace"] = ns;
    copies.emplace(application_of_helm_release(object),
                   json::str(copy, {"spec", "targetNamespace"}).empty() ? application_of_helm_release(copy) : "");
  }
  return copies;
}

}  // namespace

std::map<std::string, SavedRelease> confined_releases(const Json& contents, const std::string& ns) {
  const std::string from = json::str(contents, {"namespace", "metadata", "name"});
  const auto helm_releases = copied_helm_releases(contents, ns);
  // Empty if no Application manages the restored objects of `key`.
  const auto application_after_restore = [&](const std::string& key) -> std::string {
    if (ns == from) return key;
    if (const auto copy = helm_releases.find(key); copy != helm_releases.end()) return copy->second;
    const auto [owner_ns, name] = api::split_key(key);
    return owner_ns == from ? api::make_key(ns, name) : "";
  };
  Json confined;
  for (const Json& object : json::list_of(contents, "objects")) {
    const std::string key = application_after_restore(annotation_in(object, kApplicationMark));
    if (!is_application_key(key) || !has_backed_up_state(ObjectId::of(object))) continue;
    Json& marked = confined["objects"].emplace_back(object);
    marked["metadata"]["namespace"] = ns;
    marked["metadata"]["annotations"][kApplicationMark] = key;
  }
  auto releases = releases_in_backup(confined);
  for (auto& [key, saved] : releases) {
    saved.workloads.clear();
    if (ns == from) add_recorded_jobs(saved, json::find(contents, {"releases", key}), ns);
  }
  return releases;
}

}  // namespace skerry::gitops

#include "app/commands/backup_releases.h"

#include <algorithm>

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/restore/restored_release.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::app {
namespace {

// A scheduled backup also has the templates of the completed Jobs.
void add_recorded_jobs(gitops::SavedRelease& saved, const Json& recorded, const std::string& ns) {
  const auto known = gitops::SavedRelease::from_json(recorded);
  const std::string prefix = gitops::ObjectId{"batch/v1", "Job", ns, ""}.key();
  for (const auto& [key, digest] : known.jobs)
    if (key.starts_with(prefix)) saved.jobs[key] = digest;
  saved.lists_all_jobs = known.lists_all_jobs;
}

std::string application_of_helm_release(const Json& release) {
  return api::make_key(gitops::flux::generated_namespace(release),
                       gitops::flux::generated_name(gitops::ObjectId::of(release)));
}

// The key of the Application that manages a copy in `ns` of the objects of `key`. Empty if none does.
std::string application_of_copy(const std::string& key, const Json& contents, const std::string& ns) {
  for (const Json& object : json::list_of(contents, "objects")) {
    if (!gitops::flux::is_flux_object(gitops::ObjectId::of(object), "HelmRelease") ||
        application_of_helm_release(object) != key)
      continue;
    Json copy = object;
    copy["metadata"]["namespace"] = ns;
    return json::str(copy, {"spec", "targetNamespace"}).empty() ? application_of_helm_release(copy) : "";
  }
  const auto [owner_ns, name] = api::split_key(key);
  return owner_ns == backup::name_of(json::find(contents, "namespace")) ? api::make_key(ns, name) : "";
}

// A backup may be somebody else's, so it gives no Application a seed, a workload, or a Job in another namespace.
std::map<std::string, gitops::SavedRelease> confined_releases(const Json& contents, const std::string& ns) {
  const std::string from = backup::name_of(json::find(contents, "namespace"));
  Json confined;
  for (const Json& object : json::list_of(contents, "objects")) {
    std::string key = gitops::annotation_in(object, gitops::kApplicationMark);
    if (key.empty() || !gitops::has_backed_up_state(gitops::ObjectId::of(object))) continue;
    if (ns != from) key = application_of_copy(key, contents, ns);
    if (const auto [owner_ns, name] = api::split_key(key); !is_dns_label(owner_ns) || !is_dns_subdomain(name)) continue;
    Json& marked = confined["objects"].emplace_back(object);
    marked["metadata"]["namespace"] = ns;
    marked["metadata"]["annotations"][gitops::kApplicationMark] = key;
  }
  auto releases = gitops::releases_in_backup(confined);
  for (auto& [key, saved] : releases) {
    saved.workloads.clear();
    if (ns == from) add_recorded_jobs(saved, json::find(contents, {"releases", key}), ns);
  }
  return releases;
}

// Null if it does not exist.
Result<Json> object_at(backup::Cluster& cluster, const std::string& path) {
  Result<Json> object = cluster.ask("GET", path);
  return !object && object.error().is(Reason::kNotFound) ? Json() : std::move(object);
}

// The record must not outlast the restored namespaces, or a later installation would skip its Jobs. One that a schedule
// has written has no owner, and keeps its seed.
Status store_record(backup::Cluster& cluster, gitops::RestoredRelease restored, const std::string& ns) {
  const std::string secrets = backup::core_path(gitops::kAdministratorsNamespace, "/secrets"),
                    path = secrets + "/" + backup::name_of(restored.to_secret());
  const Json present = TRY(object_at(cluster, path)), space = TRY(cluster.ask("GET", backup::core_path(ns, "")));
  restored.by_namespace[ns].seed = gitops::RestoredRelease::from_secret(present).by_namespace[ns].seed;
  Json secret = restored.to_secret(), owners = json::list_of(json::find(present, "metadata"), "ownerReferences");
  const Json owner = json::object_of("apiVersion", "v1", "kind", "Namespace", "name", ns, "uid",
                                     json::str(space, {"metadata", "uid"}));
  if ((present.is_null() || !owners.empty()) && std::find(owners.begin(), owners.end(), owner) == owners.end()) {
    owners.push_back(owner);
    secret["metadata"]["ownerReferences"] = std::move(owners);
  }
  (void)TRY(present.is_null() ? cluster.ask("POST", secrets, secret) : cluster.ask("PATCH", path, secret));
  return {};
}

Status store_unless_installed(backup::Cluster& cluster, const gitops::RestoredRelease& restored,
                              const std::string& ns) {
  const auto [application_ns, name] = api::split_key(restored.application);
  const std::string path = "/apis/skerry.io/v1/namespaces/" + application_ns + "/applications/" + name;
  const Json application = TRY(object_at(cluster, path));
  if (!json::str(application, {"status", "progress", "healthy"}).empty()) return {};
  TRY(store_record(cluster, restored, ns));
  if (application.is_null()) return {};
  Json patch;
  patch["metadata"]["annotations"][gitops::kRestoredAt] = format_rfc3339(cluster.clock().now(), 6);
  (void)TRY(cluster.ask("PATCH", path, patch));
  return {};
}

}  // namespace

Status prepare_restored_releases(backup::Cluster& cluster, const Json& contents, const std::string& ns,
                                 const backup::Tell& warn) {
  for (const auto& [key, saved] : confined_releases(contents, ns)) {
    const Status stored = store_unless_installed(cluster, {.application = key, .by_namespace = {{ns, saved}}}, ns);
    if (stored) continue;
    if (!stored.error().is(Reason::kForbidden)) return stored;
    warn("if the Application " + key + " is installed again, it runs its Jobs on the restored data and may " +
         "replace its passwords, unless an administrator restores the backup");
  }
  return {};
}

}  // namespace skerry::app

#include "app/commands/backup_releases.h"

#include <algorithm>

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/restore/confined_releases.h"
#include "delivery/gitops/restore/restored_release.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::app {
namespace {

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
  if (gitops::has_been_healthy(application)) return {};
  TRY(store_record(cluster, restored, ns));
  if (application.is_null()) return {};
  (void)TRY(cluster.ask("PATCH", path, gitops::restored_at_patch(cluster.clock().now())));
  return {};
}

}  // namespace

Status prepare_restored_releases(backup::Cluster& cluster, const Json& contents, const std::string& ns,
                                 const backup::Tell& warn) {
  for (const auto& [key, saved] : gitops::confined_releases(contents, ns)) {
    const Status stored = store_unless_installed(cluster, {.application = key, .by_namespace = {{ns, saved}}}, ns);
    if (stored) continue;
    if (!stored.error().is(Reason::kForbidden)) return stored;
    warn("if the Application " + key + " is installed again, it runs its Jobs on the restored data and may " +
         "replace its passwords, unless an administrator restores the backup");
  }
  return {};
}

}  // namespace skerry::app

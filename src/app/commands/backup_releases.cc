#include "app/commands/backup_releases.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/restore/restored_release.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::app {
namespace {

// A backup may be somebody else's, so it gives no Application a seed, a workload, or a Job in another namespace.
std::map<std::string, gitops::SavedRelease> confined_releases(const Json& contents, const std::string& ns) {
  const std::string from = backup::name_of(json::find(contents, "namespace"));
  Json confined;
  for (const Json& object : json::list_of(contents, "objects")) {
    const auto [owner_ns, name] = api::split_key(gitops::annotation_in(object, gitops::kApplicationMark));
    // The Applications of other namespaces do not manage a copy.
    if (!is_dns_label(owner_ns) || !is_dns_subdomain(name) || (ns != from && owner_ns != from)) continue;
    Json& marked = confined["objects"].emplace_back(object);
    marked["metadata"]["namespace"] = ns;
    if (owner_ns == from) marked["metadata"]["annotations"][gitops::kApplicationMark] = api::make_key(ns, name);
  }
  auto releases = gitops::releases_in_backup(confined);
  for (auto& [key, saved] : releases) saved.workloads.clear();
  return releases;
}

Status store_unless_installed(backup::Cluster& cluster, const gitops::RestoredRelease& restored,
                              const std::string& ns) {
  const auto [application_ns, name] = api::split_key(restored.application);
  const Result<Json> application = cluster.ask(
      "GET", "/apis/skerry.io/v1/namespaces/" + std::string(application_ns) + "/applications/" + std::string(name));
  if (application) return {};
  if (!application.error().is(Reason::kNotFound)) return application.error();

  // It must not outlast the restored data, or a later installation would skip its Jobs.
  const Json patch = restored.to_secret(), space = TRY(cluster.ask("GET", backup::core_path(ns, "")));
  Json secret = patch;
  secret["metadata"]["ownerReferences"].push_back(json::object_of("apiVersion", "v1", "kind", "Namespace", "name", ns,
                                                                  "uid", json::str(space, {"metadata", "uid"})));
  const std::string secrets = backup::core_path(gitops::kAdministratorsNamespace, "/secrets");
  Result<Json> written = cluster.ask("POST", secrets, secret);
  if (!written && written.error().is(Reason::kAlreadyExists))
    written = cluster.ask("PATCH", secrets + "/" + backup::name_of(patch), patch);
  return written ? Status() : written.error();
}

}  // namespace

Status prepare_restored_releases(backup::Cluster& cluster, const Json& contents, const std::string& ns,
                                 const backup::Tell& warn) {
  for (const auto& [key, saved] : confined_releases(contents, ns)) {
    const Status stored = store_unless_installed(
        cluster, {.application = key, .by_namespace = {{ns, saved}}, .restored_at = cluster.clock().now()}, ns);
    if (stored) continue;
    if (!stored.error().is(Reason::kForbidden)) return stored;
    warn("if the Application " + key + " is installed again, it runs its Jobs on the restored data and may " +
         "replace its passwords, unless an administrator restores the backup");
  }
  return {};
}

}  // namespace skerry::app

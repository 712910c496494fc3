// SavedRelease: what a namespace's backup keeps of one Application, so that a replacement machine continues the release
// instead of installing it. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release.h"

namespace skerry::gitops {

struct SavedRelease {
  std::string seed{};  // Its charts generate passwords from this. Empty if the backup lacks it.
  // Some of its Secrets were generated from another seed, so only the Secrets themselves have the passwords.
  bool has_lost_seed = false;
  bool may_generate_secrets = true;  // It has a chart, a hook or a Job.

  // Digests of what it was rendered from, and of the result. Empty if unknown, or if it was not completely applied.
  std::string inputs{}, objects{};
  int64_t revision = 1, time_s = 0;  // Its charts were rendered with these.
  int64_t run = 1;
  // Both digests of the last releases that completed all their steps and Jobs, newest first.
  std::vector<std::string> applied{};

  // The digests of the pod templates of its completed Jobs, by key. An empty digest stands for any template.
  std::map<std::string, std::string> jobs{};
  bool lists_all_jobs = false;  // Otherwise, those that their TTL had deleted are missing.
  // The manifests of its workloads, by key. An upgrade's first hooks expect them to run.
  std::map<std::string, std::string> workloads{};
  std::vector<std::string> secrets{};  // The names of those that it would prune.
  std::string helm_release{};          // The name in Helm's records, if it is a chart.

  // The values of the backup for Secrets that had others at the restore, by name and key, in base64.
  Json secret_values{};
  Json secret_writers{};         // Likewise, the field manager of each value that the Application may not have written.
  bool has_successor = false;    // An Application with another name has continued it.
  bool lacks_workloads = false;  // No backup has them, so those of the new release stand in.
  bool was_removed = false;      // It comes from removed_applications.h instead of a backup.
  std::optional<std::set<std::string>> directories{};  // directories_of() it, if the backup has them

  static SavedRelease from_json(const Json& stored);
  Json to_json() const;
  bool operator==(const SavedRelease&) const = default;

  // Adds what the backup of another namespace has, which may be older or newer.
  void merge(const SavedRelease& other);
  // Whether the release, which was rendered from `inputs_digest`, has the same inputs or the same objects.
  bool describes(const Release& release, const std::string& inputs_digest) const;
  // Likewise, and it can be applied without any hook.
  bool is_continued_by(const Release& release, const std::string& inputs_digest) const;
  bool has_completed(const Release::Item& job) const;
};

// The entry of a backup's `releases` that describes the rest of the site.
inline constexpr char kWholeSite[] = "*";
// In that entry: the Secrets and ConfigMaps that have an Application's mark, but that Git no longer has.
inline constexpr char kDetached[] = "detached";
bool is_detached(const Json& object, const Json& contents);

// By Application. `contents` is a backup.json; if it has no `releases`, they are inferred from its objects.
std::map<std::string, SavedRelease> releases_in_backup(const Json& contents);

// The same on every cluster, unlike a release's id.
std::string objects_digest(const Release& release);
std::string job_template_digest(const Release::Item& job);

// Charts commonly have a hook that adds the CA, and no backup has the result, because the object is cluster-scoped.
bool lacks_webhook_ca(const Release::Item& item);
// Whether it is a Secret whose values are valid in another cluster.
bool is_restorable_secret(const Json& object);
// Whether objects of this kind have or write the data that a backup restores.
bool has_backed_up_state(const ObjectId& id);
// Whether an Application has such an object in the namespace. Only its release, which may be unreadable, has the hooks.
bool has_state_in(const std::string& ns, const Record& record, const Result<Release>& release);
// Whether creating it runs nothing.
bool is_passive(const ObjectId& id);
// How many of its first steps may be taken before a restore: the Namespaces and CRDs, and its BackupSchedules.
size_t steps_before_restore(const Release& release);
// The host and NFS directories that the containers of its workloads mount.
std::set<std::string> directories_of(const Release& release);
// The namespaces that must be restored before the release is applied.
std::set<std::string> namespaces_with_state(const Release& release);

}  // namespace skerry::gitops

// Returns the Secrets of an Application that was installed before a restore to the values of the backup.
//
// A restore changes no object that exists, and drift repair would undo that. So the restore only notes the values, and
// the Application's own pass writes them.
#pragma once

#include <functional>

#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

struct ChangedSecrets {
  std::string owner{};  // The Application that has them now, which may have another name.
  Json values{};        // as SavedRelease::secret_values
  Json writers{};       // as SavedRelease::secret_writers
};

using LoadRelease = std::function<Result<Release>(const std::string& uid, const std::string& id)>;
// Compares the Secrets that the Application has in a backup.json with those of the namespace.
Result<ChangedSecrets> find_changed_secrets(client::Client& client, const LoadRelease& load_release,
                                            const std::string& ns, const std::string& application,
                                            const Json& contents);
// The keys that an operator or a user has written into a Secret of an Application. Git cannot bring them back.
// `or_unknown` adds those that a backup of an earlier version has restored.
std::set<std::string> keys_of_other_managers(const Json& secret, bool or_unknown = false);
// Whether it is an Application's ConfigMap in that backup.json that may have such keys. Those in kube-system describe
// the former installation.
bool is_filled_config_map(const Json& object, const Json& contents);
// Whether applying the manifest would replace the value of such a key. An object that `is_recreated` also loses the
// keys that the manifest lacks.
bool overwrites_keys_of_others(const Json& manifest, const Json& live, bool is_recreated);
// Adds such keys of a backup.json where the Application has created the ConfigMap before the restore. A key that has
// been written again stays as it is, and so does kube-system. Returns the ConfigMaps that still lack such values.
std::vector<std::string> refill_config_maps(client::Client& client, const std::string& ns, const Json& contents);
// The names of the Secrets that lack values of a backup.json, and that no Application is going to return to them.
Result<std::vector<std::string>> find_unrestored_secrets(client::Client& client, const std::string& ns,
                                                         const Json& contents);
Status write_restored_secrets(client::Client& client, const RestoredRelease& restored);
// Deletes the pods of workloads that use those Secrets, because containers read their environment only once.
Status restart_users_of_secrets(client::Client& client, const RestoredRelease& restored);

}  // namespace skerry::gitops

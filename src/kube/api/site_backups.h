// The names by which a site, its Applications and its BackupSchedules agree on a restore (docs/fleet/machines.md).
#pragma once

#include "kube/api/gvr.h"
#include "lib/crypto/sha256.h"
#include "lib/json/json.h"

namespace skerry::api::site_backups {

inline Gvr schedules() { return {"skerry.io", "v1", "backupschedules"}; }

// A ConfigMap in kube-system. Its keys are the namespaces for which the site's bundle has a BackupSchedule.
inline constexpr char kNamespacesMap[] = "site-backups";
// Another one. Its keys are the namespaces whose backups a new site has found in its bucket, and has not restored yet.
// It has the key kDiscoveryPending until the bucket has answered.
inline constexpr char kDiscoveredMap[] = "site-backups-found", kDiscoveryPending[] = "_pending";
// The name and label of a suspended BackupSchedule that restores such a namespace before its own has been applied.
inline constexpr char kTemporaryName[] = "skerry-restore", kTemporaryLabel[] = "skerry.io/temporary";

// An annotation of the namespace kube-system, from a restore with a new identity until a hub accepts the cluster with a
// new site key. Until then it may be a copy that runs beside the site whose name it has. The value lists key_digest()
// of the old site keys, separated by commas.
inline constexpr char kNewIdentity[] = "skerry.io/new-identity";
inline std::string key_digest(std::string_view site_key) {
  return crypt::sha256_hex("new identity " + std::string(site_key)).substr(0, 16);
}
inline bool has_unconfirmed_identity(const Json& system) {
  return json::find(system, {"metadata", "annotations"}).contains(kNewIdentity);
}

}  // namespace skerry::api::site_backups

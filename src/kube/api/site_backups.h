// The names by which a site, its Applications and its BackupSchedules agree on a restore (docs/fleet/machines.md).
#pragma once

#include "kube/api/gvr.h"

namespace skerry::api::site_backups {

inline Gvr schedules() { return {"skerry.io", "v1", "backupschedules"}; }

// A ConfigMap in kube-system. Its keys are the namespaces for which the site's bundle has a BackupSchedule.
inline constexpr char kNamespacesMap[] = "site-backups";
// Another one. Its keys are the namespaces whose backups a new site has found in its bucket, and has not restored yet.
// It has the key kDiscoveryPending until the bucket has answered.
inline constexpr char kDiscoveredMap[] = "site-backups-found", kDiscoveryPending[] = "_pending";
// The name and label of a suspended BackupSchedule that restores such a namespace before its own has been applied.
inline constexpr char kTemporaryName[] = "skerry-restore", kTemporaryLabel[] = "skerry.io/temporary";

}  // namespace skerry::api::site_backups

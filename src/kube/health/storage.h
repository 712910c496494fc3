// The causes of PersistentVolumeClaims and BackupSchedules.
#pragma once

#include <optional>

#include "kube/health/cause.h"

namespace skerry::health {

std::optional<Cause> claim_cause(const Json& claim);
std::optional<Cause> backup_cause(const Json& schedule);

// Selects the ConfigMaps in kube-system that say what a replaced site has not restored.
inline constexpr char kRestoreStateLabel[] = "skerry.io/restore-state";
inline constexpr char kNotRestoredMap[] = "site-not-restored";
std::optional<Cause> restore_cause(const Json& config_map);

}  // namespace skerry::health

// The causes of PersistentVolumeClaims and BackupSchedules.
#pragma once

#include <optional>

#include "kube/health/cause.h"

namespace skerry::health {

std::optional<Cause> claim_cause(const Json& claim);
std::optional<Cause> backup_cause(const Json& schedule);

}  // namespace skerry::health

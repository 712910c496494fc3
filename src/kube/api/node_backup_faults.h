// How a node reports the faults of its node backup, which are causes in kube/health.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/copied_volumes.h"

namespace skerry::api::estate {

// An annotation of a Node with faults: {faults: {reason: message}, state: the state_digest() of its annotation kState}.
// A node that was downgraded leaves it behind, and the digest shows when it is out of date.
inline constexpr const char* kFaults = "skerry.io/backup-faults";
inline std::string state_digest(std::string_view state) { return volume_digest(state); }

namespace fault {
inline constexpr char kFailed[] = "NodeBackupFailed", kDamaged[] = "NodeBackupDamaged",
                      kNotVerified[] = "NodeBackupNotVerified", kDegraded[] = "NodeBackupDegraded",
                      kSetAside[] = "NodeBackupSetAside", kOnlyCopy[] = "NodeBackupOnlyCopy",
                      kOldCode[] = "NodeBackupOldCode";
}  // namespace fault

}  // namespace skerry::api::estate

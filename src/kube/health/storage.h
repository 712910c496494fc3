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
// It has a key with the first prefix for each restored namespace, and also one with the second if an earlier version
// made the backup.
inline constexpr char kFormerSiteMap[] = "site-former-applications";
inline constexpr char kRestoredNamespaceKey[] = "namespace.", kUnrecordedNamespaceKey[] = "unrecorded.";
// This key says that the hub knows of a backup of the namespace, which the machine may be unable to find.
inline constexpr char kExpectedNamespaceKey[] = "expected.";
// This key says that the loss of the namespace's claims has been reported in another way, or accepted.
inline constexpr char kReportedNamespaceKey[] = "reported.";
// This key says that the hub does not know which namespaces had claims. It counts until a backup has been read.
inline constexpr char kUnlistedClaimsKey[] = "unlisted-claims";
bool has_unrecorded_claims(const Json& config_map);
// `claims` is the array of all PersistentVolumeClaims. It is read only if has_unrecorded_claims().
std::optional<Cause> restore_cause(const Json& config_map, const Json& claims);

}  // namespace skerry::health

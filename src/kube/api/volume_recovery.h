// How a claim recovers from a volume that cannot be used: by a repair of its file system, or by a restore into a fresh
// volume that then replaces it (control/controllers/storage/volume_swap.h).
#pragma once

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api::volume_data {

// A condition of a claim, which its node reports, and its reasons. They are not reasons of kUnavailable
// (volume_data.h), because after a rollback, release 7a9bd3d9 would never clear them, and would make no backups.
inline constexpr const char* kFileSystemFailed = "FileSystemFailed";
inline constexpr const char* kFileSystemError = "FileSystemError";  // It awaits a check.
inline constexpr const char* kMountFailed = "MountFailed";
// A further reason of kUnavailable.
inline constexpr const char* kNodeMissing = "NodeMissing";

// An annotation of a claim that allows a repair which may delete files. Its value names one occurrence of kMountFailed.
inline constexpr const char* kRepair = "skerry.io/repair-file-system";
// An annotation of a staging claim: the name of the claim that gets its volume once it has kRestoredFrom.
inline constexpr const char* kStagingFor = "skerry.io/staging-for";
// An annotation of a PersistentVolume: the UID of the staging claim whose volume may replace it.
inline constexpr const char* kReplacedBy = "skerry.io/replaced-by";

// The condition that says why pods cannot use the claim: kUnavailable, kFileSystemFailed, or null.
const Json& unavailability(const Json& claim);
bool is_unavailable(const Json& claim);
bool has_file_system_fault(const Json& claim);
// Whether a restore cannot write to the claim's present volume.
bool needs_fresh_volume(const Json& claim);
// Fails while it is unknown whether the claim's data is intact. No restore may replace it then.
Status check_state_is_known(const Json& claim);

// The value of kRestoring for a restore of the backup `id` that must not overwrite the claim's present volume.
std::string preserving_mark(const Json& claim, const std::string& id);
// The volume that such a mark names, or an empty string.
std::string preserved_volume(const Json& claim);
// Whether the claim still has that volume.
bool awaits_swap(const Json& claim);
bool is_staging_claim(const Json& claim);
std::string staging_claim_name(const std::string& claim_uid);

}  // namespace skerry::api::volume_data

// How a claim recovers from a volume that cannot be used: by a repair of its file system, or by a restore into a fresh
// volume that then replaces it (control/controllers/storage/volume_swap.h).
#pragma once

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api::volume_data {

// Further reasons of kUnavailable (volume_data.h). The node reports the first two.
inline constexpr const char* kFileSystemError = "FileSystemError";  // It awaits a check.
inline constexpr const char* kMountFailed = "MountFailed";
inline constexpr const char* kNodeMissing = "NodeMissing";

// An annotation of a claim that allows a repair which may delete files. Its value names one occurrence of kMountFailed.
inline constexpr const char* kRepair = "skerry.io/repair-file-system";
// An annotation of a staging claim: the name of the claim that gets its volume once it has kRestoredFrom.
inline constexpr const char* kStagingFor = "skerry.io/staging-for";
// An annotation of a PersistentVolume: the UID of the staging claim whose volume may replace it.
inline constexpr const char* kReplacedBy = "skerry.io/replaced-by";

bool has_file_system_fault(const Json& claim);
// Whether a restore cannot write to the claim's present volume.
bool needs_fresh_volume(const Json& claim);
// Fails while it is unknown whether the claim's data is intact. No restore may replace it then.
Status check_state_is_known(const Json& claim);

// The value of kRestoring for a restore of the backup `id`. It also names the claim's volume if that needs a fresh one,
// because such a volume is in no backup of the replaced data, and must never be overwritten.
std::string restore_mark(const Json& claim, const std::string& id);
// Whether the volume that restore_mark() has named no longer needs a fresh one.
bool has_recovered_during_restore(const Json& claim);

}  // namespace skerry::api::volume_data

// What a restore checks before it changes a claim.
#pragma once

#include <string>

#include "ops/backup/namespaces/backups.h"

namespace skerry::backup {

// Fails if the claim's StorageClass is missing or is not built in. A user who may not read it passes.
Status check_storage_class(Cluster& cluster, const Json& claim);
// Also fails if the claim, which is bound, asks for a volume that no class provisions.
Status check_fresh_volume(Cluster& cluster, const Json& claim);

int64_t requested_bytes(const Json& claim);
// The `volumes` of a backup.json, each with the `request` of its claim at that time.
Json volumes_with_requests(const Json& contents);
// Fails if the claim is smaller than it was in the backup, and the data is unlikely to fit.
Status check_claim_size(const Json& claim, const Json& volumes_with_requests);
// How to enlarge a bound claim whose restore has failed. Empty if these bytes are too few to be the cause.
std::string advice_to_enlarge(const Json& claim, int64_t saved_bytes);
// Why fresh volumes for these claims do not fit beside the present ones, or an empty text. `saved` are the `volumes` of
// a backup.json.
Result<std::string> shortage_for_swap(Cluster& cluster, const std::string& ns, Json swapped, Json saved);

// Returns the claim. If it may be replicated, its conditions then show whether its volume is lost right now.
Result<Json> probe_replicated(Cluster& cluster, const BackupOptions& options, const Json& claim);
// Whether the replicated volume that an interrupted restore found lost is back. Its claim does not show that.
Result<bool> has_lost_volume_returned(Cluster& cluster, const BackupOptions& options, const Json& claim);

// It ends the ID in the preserving mark of a claim whose pods are stopped for a last backup, before it is overwritten.
inline constexpr const char* kLastBackupSuffix = ":saving";
// Whether the claim has that mark, and no fault.
bool awaits_last_backup(const Json& claim);

// Of a namespace's claims, one that has given up its volume while another still awaits its swap, or null.
// Releasing the other one would leave volumes of two different times.
const Json* partly_swapped_claim(const Json& claims);

}  // namespace skerry::backup

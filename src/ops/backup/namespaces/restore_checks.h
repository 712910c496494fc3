// What a restore checks before it changes a claim.
#pragma once

#include <string>

#include "ops/backup/namespaces/backups.h"

namespace skerry::backup {

// Fails if the claim's StorageClass is missing or is not built in. A user who may not read it passes.
Status check_storage_class(Cluster& cluster, const Json& claim);
// Also fails if the claim, which is bound, asks for a volume that no class provisions.
Status check_fresh_volume(Cluster& cluster, const Json& claim);

// Whether a node's message says that a volume is lost, and that its backup peers may still have it.
bool mentions_peer_copies(const std::string& message);
// Fails if the claim's volume is replicated and lacks its data, because filling it would replace the peers' copies.
Status check_peer_copies(Cluster& cluster, const BackupOptions& options, const Json& claim);

// Of a namespace's claims, one that has given up its volume while another still awaits its swap, or null.
// Releasing the other one would leave volumes of two different times.
const Json* partly_swapped_claim(const Json& claims);

}  // namespace skerry::backup

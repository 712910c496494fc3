// Whether a copy may have acknowledged writes that no other has, and that it is about to lose. Pure.
#pragma once

#include <string>

#include "node/replication/disk.h"
#include "node/replication/messages.h"

namespace skerry::replication {

// Both are for a copy that is not blank.

// If it caught up with a primary of this history and lineage.
bool would_lose_writes_to(const History& primary, uint64_t lineage, const CopyState& own, const std::string& node);
// If it followed this record, which may format the volume again or remove the copy.
bool would_lose_writes_by(const Record& next, const CopyState& own, const std::string& node);

}  // namespace skerry::replication

// Whether a copy may have acknowledged writes that no other has, and that it is about to lose. Pure.
#pragma once

#include <string>

#include "node/replication/disk.h"
#include "node/replication/messages.h"

namespace skerry::replication {

// The first two are for a copy that is not blank.

// If it caught up with the primary that has sent this kHello.
bool would_lose_writes_to(const Message& hello, const CopyState& own, const std::string& node);
// If it followed this record, which may format the volume again or remove the copy.
bool would_lose_writes_by(const Record& next, const CopyState& own, const std::string& node);
// Whether this copy is the one that is from an image, if the two cannot both be right.
bool is_older_than(const Message& hello, const CopyState& own);
// A short text by which another copy can tell whether it has all acknowledged writes. Empty without a history.
std::string last_write_of(const CopyState& own);
// False also if the other copy may have the last good version of a block.
bool has_write(const CopyState& own, const std::string& last_write);
// Whether the primary has acknowledged writes that this copy lacks.
bool lacks_writes_of(const Message& hello, const CopyState& own);

}  // namespace skerry::replication

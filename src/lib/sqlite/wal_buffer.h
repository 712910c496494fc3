// Write buffering for a connection's write-ahead log.
//
// SQLite writes each frame of the log with two system calls, one for its header and one for its page. With the buffer,
// a commit takes one call for up to 16 pages. The file gets the same bytes in the same order, and a commit is in the
// file before it returns or other connections see it, at every level of `PRAGMA synchronous`.
#pragma once

#include "lib/base/result.h"
#include "lib/sqlite/sqlite.h"

namespace skerry::store {

// Call it once, outside a transaction. The buffer lasts until `db` closes. It does nothing unless `db` is in WAL mode.
Status buffer_wal_writes(Database& db);

}  // namespace skerry::store

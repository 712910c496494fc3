// SqliteStore: Store in one SQLite file (WAL, synchronous=FULL).
//
// One of the callers commits all waiting transactions as one group (one fsync), tells the listener and wakes the others
// (store/store/commit_queue.h). Reads use a second connection under a lock.
//
// Format, version 2:
//   log(id INTEGER PRIMARY KEY, key TEXT, deleted INTEGER, value BLOB, sum INTEGER), id = revision * 256 + index in the
//     transaction; sum is a checksum, or NULL where an early version wrote the entry
//   index log_key(key, id)
//   meta(name TEXT PRIMARY KEY, value INTEGER): format, compacted (reads below answer Expired), scanned (superseded
//     entries up to it are deleted), bound (no revision up to it is given out again, whatever the log says), closed (if
//     the log ends there, nothing above it was given out: a clean stop), traces (1: the file may still have some of
//     values from before they were encrypted); in a copy (store/store/copy.h) log_term, log_index and log_beat (its
//     position; an index of -1: it has been written on its own since)
// Version 3 is the same, and some values lie there as a cipher has written them: programs that know none refuse to open
// it, instead of taking them for damaged.
// Version 1 reserved revisions for volatile writes in `bound`, and knew no room after an entry. A store of version 1 is
// converted when it is opened; programs that know only version 1 refuse to open it from then on.
// Beside it: "-last" (store/store/revision_mark.h), "-reserve" (store/store/room.h), ".lock". The entry with the
// highest id is never deleted: that the log ends there is how a lost part of it is noticed, and what the next revision
// is. Rejected: a table of current values beside the log (every write would touch one B-tree more).
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "lib/base/clock.h"
#include "store/store/cipher.h"
#include "store/store/store.h"

namespace skerry::store {

struct SqliteOptions {
  std::string path;                                        // "<data-dir>/server/state.db"; the folder must exist
  std::chrono::nanoseconds keep{std::chrono::minutes(5)};  // history for watches and paged lists
  int64_t compact_after = 1000;                            // compact when so many entries are older than `keep` ...
  std::chrono::nanoseconds compact_every{std::chrono::hours(1)};  // ... or so much time went by since the last one
  // ... or when history takes more than this and all current values (store/store/history.h)
  int64_t history_bytes = 32 << 20;
  std::chrono::nanoseconds flush_every{std::chrono::hours(12)};  // volatile values; some 150 kB of flash each
  int64_t volatile_room = kVolatileRoom;                         // less only in tests
  int cache_kib = 256;                                           // SQLite's page cache of the writer
  size_t max_queue = 4096;                                       // waiting transactions; more get TooManyRequests
  int64_t limit_bytes = 0;         // of all current values together (store/store/room.h); 0: none
  bool accept_loss = false;        // open although acknowledged writes are missing
  const Cipher* cipher = nullptr;  // outlives the store; null: values lie there as they are
};

// Opens or creates. ServiceUnavailable if another process has it open; Gone if acknowledged writes are missing (the
// file or its log was lost, cut or replaced by an older one) and that was not accepted; InternalError with the reason
// where the file is no store, is damaged or cannot be written. Destroying it flushes and closes.
Result<std::unique_ptr<Store>> open_sqlite_store(SqliteOptions options, const Clock& clock);

}  // namespace skerry::store

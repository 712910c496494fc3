// Checksums for the rows of a MirrorStore, and recovery of a corrupt file. An offline node has no other source for its
// pods, so every readable row is kept.
//
// Checksums have their own table, so that releases without them can write the file: a trigger deletes the checksum of
// a row that changes. A row without a checksum is therefore valid, but a checksum without a row means a lost row.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"
#include "lib/sqlite/sqlite.h"

namespace skerry::agent {

inline constexpr store::DatabaseOptions kMirrorDatabase{.name = "mirror", .busy_timeout_ms = 0};

inline constexpr const char* kMirrorSums =
    "CREATE TABLE IF NOT EXISTS sum(collection TEXT NOT NULL, key TEXT NOT NULL, sum INTEGER NOT NULL,"
    " PRIMARY KEY(collection, key)) WITHOUT ROWID;"
    "CREATE TRIGGER IF NOT EXISTS put AFTER INSERT ON object"
    " BEGIN DELETE FROM sum WHERE collection=new.collection AND key=new.key; END;"
    "CREATE TRIGGER IF NOT EXISTS gone AFTER DELETE ON object"
    " BEGIN DELETE FROM sum WHERE collection=old.collection AND key=old.key; END;";

struct MirrorRow {
  std::string collection, key, value;
  int64_t sum() const;
  // Returns true if the row matches the checksum `written`, after repairing at most one flipped bit.
  bool mend(int64_t written);
};

// Reads the whole file and adds missing checksums. Returns a description of the corruption, or "" if there is none.
std::string check_mirror(store::Database& db);

struct SalvagedMirror {
  int64_t kept = 0, lost = 0;
};
// Copies the readable rows of the file `damaged` into an empty database. It fails only if that cannot be written.
Result<SalvagedMirror> salvage_mirror(const std::string& damaged, store::Database& into);

}  // namespace skerry::agent

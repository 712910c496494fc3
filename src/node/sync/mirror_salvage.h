// The mirror's checksums, and what can still be read of a damaged mirror. A node whose server is away has nothing else
// to run its pods from.
//
// Sums stand in a table of their own, so that earlier versions can write the file; a trigger takes the sum away from a
// row that they change. So a row may lack its sum, but a sum never its row: one that does tells of a row that was lost.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

struct sqlite3;

namespace skerry::agent {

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
  // Becomes the row that had this sum, if no more than one bit differs.
  bool mend(int64_t written);
};

// Reads all of it. What is wrong, in words; empty if nothing is. Rows without a sum get one.
std::string check_mirror(sqlite3* db);

struct SalvagedMirror {
  int64_t kept = 0, lost = 0;
};
// Copies rows from the file `damaged` into the open, empty mirror. Nothing if that cannot be written.
std::optional<SalvagedMirror> salvage_mirror(const std::string& damaged, sqlite3* into);

}  // namespace skerry::agent

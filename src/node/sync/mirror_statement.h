// A prepared statement on the mirror's file that is finalised when it goes.
#pragma once

#include <sqlite3.h>

#include <string>

namespace skerry::agent {

struct MirrorStatement {
  MirrorStatement(sqlite3* db, const char* sql) { sqlite3_prepare_v2(db, sql, -1, &s, nullptr); }
  MirrorStatement(const MirrorStatement&) = delete;
  ~MirrorStatement() { sqlite3_finalize(s); }
  void bind(int at, const std::string& text) {
    sqlite3_bind_text(s, at, text.data(), static_cast<int>(text.size()), SQLITE_TRANSIENT);
  }
  std::string text(int column) {
    auto p = static_cast<const char*>(sqlite3_column_blob(s, column));
    return p ? std::string(p, static_cast<size_t>(sqlite3_column_bytes(s, column))) : std::string();
  }
  // A write to the row of that name, whose other values are bound.
  bool run(const std::string& collection, const std::string& key) {
    bind(1, collection);
    bind(2, key);
    const bool done = sqlite3_step(s) == SQLITE_DONE;
    sqlite3_reset(s);
    return done;
  }
  sqlite3_stmt* s = nullptr;
};

}  // namespace skerry::agent

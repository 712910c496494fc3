// Database and Statement wrap SQLite's handles and return a Result in place of its result codes.
//
// Neither is thread-safe: only one thread at a time may use a Database and its statements.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/result.h"

namespace skerry::store {

struct DatabaseOptions {
  // What error messages call the database. It must be a string literal.
  const char* name = "store";
  // How long to wait for a lock that another connection holds.
  int busy_timeout_ms = 10'000;
};

// A connection. A full, failing, locked or read-only database gives ServiceUnavailable, and any other failure gives
// InternalError.
class Database {
 public:
  // A closed connection, on which every statement fails.
  Database() = default;
  Database(Database&& other) noexcept { *this = std::move(other); }
  Database& operator=(Database&& other) noexcept;
  ~Database() { close(); }

  // `flags` is a combination of SQLITE_OPEN_* values. Corruption shows only when a statement reads the file.
  static Result<Database> open(const std::string& path, int flags, DatabaseOptions options = {});
  void close();
  explicit operator bool() const { return handle_ != nullptr; }

  // Runs one or more statements and discards their rows.
  Status run(const std::string& sql);
  // Returns the first column of the first row, or 0 if there is no row.
  Result<int64_t> number(const std::string& sql);
  // Runs `body` in a write transaction. If it or the commit fails, the transaction rolls back.
  Status transaction(const std::function<Status()>& body);

  // Returns the size of all pages that are not free.
  Result<int64_t> bytes_used();
  bool in_transaction() const;
  bool read_only() const;

  // Copies as much of the write-ahead log into the database as is possible without waiting for other connections.
  Status checkpoint();
  // Calls `hook` after each commit with the number of frames in the write-ahead log. This turns off automatic
  // checkpoints.
  void set_wal_hook(std::function<void(int frames)> hook);

  // The extended result code behind the last Error of this connection or its statements, such as SQLITE_IOERR_FSYNC.
  int last_extended_code() const { return last_code_; }
  // The corresponding primary code, such as SQLITE_IOERR.
  int last_code() const { return last_code_ & 0xff; }

  // For tests that inject faults below SQLite.
  sqlite3* handle() const { return handle_; }

 private:
  friend class Statement;
  Error error(int code, std::string_view what) const;

  sqlite3* handle_ = nullptr;
  std::string path_;
  const char* name_ = "database";
  mutable int last_code_ = SQLITE_OK;
  std::unique_ptr<std::function<void(int)>> wal_hook_;  // SQLite keeps its address, so it must not move.
};

// A prepared statement. Its Database must not move while the statement is in use.
class Statement {
 public:
  Statement() = default;
  Statement(Statement&& other) noexcept : db_(other.db_), handle_(std::exchange(other.handle_, nullptr)) {}
  Statement& operator=(Statement&& other) noexcept;
  ~Statement();

  static Result<Statement> prepare(const Database& db, const char* sql);

  // Parameters count from 1. Text and blobs are not copied and must stay valid until the statement resets. A view
  // whose data() is null binds NULL.
  Statement& bind(int index, int64_t value);
  Statement& bind(int index, std::string_view text);
  Statement& bind_blob(int index, std::string_view bytes);

  // Returns true if there is a row. After the last row or a failure, the statement resets itself.
  Result<bool> step();
  // Steps once and resets.
  Status run();
  // Rewinds the statement and clears its parameters.
  void reset();

  // Columns count from 0. A view is valid until the next step() or reset().
  int64_t integer(int column) const { return sqlite3_column_int64(handle_, column); }
  std::optional<int64_t> integer_or_null(int column) const;
  std::string_view text(int column) const;
  std::string_view blob(int column) const;
  // Call this before reading the column, because a read may convert its value.
  bool is_text(int column) const { return sqlite3_column_type(handle_, column) == SQLITE_TEXT; }

 private:
  const Database* db_ = nullptr;
  sqlite3_stmt* handle_ = nullptr;
};

}  // namespace skerry::store

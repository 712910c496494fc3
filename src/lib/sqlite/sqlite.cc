#include "lib/sqlite/sqlite.h"

#include <cassert>
#include <utility>

namespace skerry::store {

Database& Database::operator=(Database&& other) noexcept {
  if (this != &other) {
    close();
    handle_ = std::exchange(other.handle_, nullptr);
    path_ = std::move(other.path_);
    name_ = other.name_;
    last_code_ = other.last_code_;
    wal_hook_ = std::move(other.wal_hook_);
  }
  return *this;
}

Result<Database> Database::open(const std::string& path, int flags, DatabaseOptions options) {
  Database db;
  db.path_ = path;
  db.name_ = options.name;
  int code = sqlite3_open_v2(path.c_str(), &db.handle_, flags | SQLITE_OPEN_NOMUTEX, nullptr);
  if (code != SQLITE_OK) return db.error(code, "open");
  sqlite3_extended_result_codes(db.handle_, 1);
  sqlite3_busy_timeout(db.handle_, options.busy_timeout_ms);
  return db;
}

void Database::close() {
  if (handle_ != nullptr) sqlite3_close_v2(handle_);
  handle_ = nullptr;
}

Status Database::run(const std::string& sql) {
  int code = sqlite3_exec(handle_, sql.c_str(), nullptr, nullptr, nullptr);
  if (code != SQLITE_OK) return error(code, sql);
  return {};
}

Result<int64_t> Database::number(const std::string& sql) {
  auto statement = TRY(Statement::prepare(*this, sql.c_str()));
  if (!TRY(statement.step())) return int64_t{0};
  return statement.integer(0);
}

Result<int64_t> Database::bytes_used() {
  return (TRY(number("PRAGMA page_count")) - TRY(number("PRAGMA freelist_count"))) * TRY(number("PRAGMA page_size"));
}

Status Database::transaction(const std::function<Status()>& body) {
  Status done = run("BEGIN IMMEDIATE");
  if (done) done = body();
  if (done) done = run("COMMIT");
  // This bypasses run(), so that last_code() keeps the cause of the failure.
  if (!done && in_transaction()) sqlite3_exec(handle_, "ROLLBACK", nullptr, nullptr, nullptr);
  return done;
}

bool Database::in_transaction() const { return handle_ != nullptr && sqlite3_get_autocommit(handle_) == 0; }

bool Database::read_only() const { return handle_ != nullptr && sqlite3_db_readonly(handle_, "main") == 1; }

Status Database::checkpoint() {
  assert(handle_ != nullptr);
  const int code = sqlite3_wal_checkpoint_v2(handle_, "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
  if (code != SQLITE_OK) return error(code, "checkpoint");
  return {};
}

void Database::set_wal_hook(std::function<void(int)> hook) {
  assert(handle_ != nullptr);
  wal_hook_ = std::make_unique<std::function<void(int)>>(std::move(hook));
  const auto call = [](void* function, sqlite3*, const char*, int frames) {
    (*static_cast<std::function<void(int)>*>(function))(frames);
    return SQLITE_OK;
  };
  sqlite3_wal_hook(handle_, call, wal_hook_.get());
}

Error Database::error(int code, std::string_view what) const {
  last_code_ = code;
  const std::string name = name_;
  std::string detail = handle_ != nullptr ? sqlite3_errmsg(handle_) : sqlite3_errstr(code);
  switch (code & 0xff) {
    // No Retry-After: clients would ask ten times before they say what is wrong, and it is for somebody to mend.
    case SQLITE_FULL:
      return Error(Reason::kServiceUnavailable, "the " + name + "'s disk is full (" + path_ + "): nothing was written");
    case SQLITE_IOERR:
    case SQLITE_BUSY:
    case SQLITE_READONLY:
      return Error(Reason::kServiceUnavailable, "the " + name + " cannot write " + path_ + ": " + detail);
    case SQLITE_NOTADB:
    case SQLITE_CORRUPT:
      return internal_error("the " + name + "'s file " + path_ + " is damaged: " + detail);
    default:
      return internal_error(name + " " + path_ + ": " + std::string(what) + ": " + detail);
  }
}

Statement& Statement::operator=(Statement&& other) noexcept {
  std::swap(db_, other.db_);
  std::swap(handle_, other.handle_);
  return *this;
}

Statement::~Statement() {
  if (handle_ != nullptr) sqlite3_finalize(handle_);
}

Result<Statement> Statement::prepare(const Database& db, const char* sql) {
  Statement s;
  s.db_ = &db;
  int code = sqlite3_prepare_v3(db.handle(), sql, -1, SQLITE_PREPARE_PERSISTENT, &s.handle_, nullptr);
  if (code != SQLITE_OK) return db.error(code, sql);
  return s;
}

Statement& Statement::bind(int index, int64_t value) {
  sqlite3_bind_int64(handle_, index, value);
  return *this;
}

Statement& Statement::bind(int index, std::string_view text) {
  sqlite3_bind_text64(handle_, index, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8);
  return *this;
}

Statement& Statement::bind_blob(int index, std::string_view bytes) {
  sqlite3_bind_blob64(handle_, index, bytes.data(), bytes.size(), SQLITE_STATIC);
  return *this;
}

Result<bool> Statement::step() {
  int code = sqlite3_step(handle_);
  if (code == SQLITE_ROW) return true;
  Error error = code == SQLITE_DONE ? Error() : db_->error(code, sqlite3_sql(handle_));
  reset();
  if (code == SQLITE_DONE) return false;
  return error;
}

Status Statement::run() {
  auto stepped = step();
  if (!stepped) return stepped.error();
  reset();
  return {};
}

void Statement::reset() {
  sqlite3_reset(handle_);
  sqlite3_clear_bindings(handle_);
}

std::optional<int64_t> Statement::integer_or_null(int column) const {
  if (sqlite3_column_type(handle_, column) == SQLITE_NULL) return std::nullopt;
  return integer(column);
}

std::string_view Statement::text(int column) const {
  auto* data = reinterpret_cast<const char*>(sqlite3_column_text(handle_, column));
  return data == nullptr ? std::string_view() : std::string_view(data, sqlite3_column_bytes(handle_, column));
}

std::string_view Statement::blob(int column) const {
  auto* data = static_cast<const char*>(sqlite3_column_blob(handle_, column));
  return data == nullptr ? std::string_view() : std::string_view(data, sqlite3_column_bytes(handle_, column));
}

}  // namespace skerry::store

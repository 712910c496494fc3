#include "node/sync/mirror_store.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/sync/mirror_salvage.h"
#include "node/sync/mirror_statement.h"

namespace skerry::agent {
namespace {

// A sync takes 2 to 5 ms on a good disk and may take a hundred times that on an SD card.
constexpr auto kSyncTime = milliseconds(500);

constexpr auto kTryAgain = seconds(5);

constexpr const char* kSetup =
    "PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL; PRAGMA cache_size=-128; PRAGMA wal_autocheckpoint=200;"
    "CREATE TABLE IF NOT EXISTS object(collection TEXT NOT NULL, key TEXT NOT NULL, value BLOB NOT NULL,"
    " PRIMARY KEY(collection, key)) WITHOUT ROWID;";

// Gone if it is damaged.
Result<sqlite3*> open_database(const std::string& path) {
  // SQLite gives its journal files the mode of the database file.
  int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return errno_error("open " + path, errno);
  ::close(fd);
  sqlite3* db = nullptr;
  int rc = sqlite3_open_v2(path.c_str(), &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  if (rc == SQLITE_OK) rc = sqlite3_exec(db, kSetup, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK) rc = sqlite3_exec(db, kMirrorSums, nullptr, nullptr, nullptr);
  if (rc == SQLITE_OK) return db;
  Error e = internal_error(path + ": " + (db ? sqlite3_errmsg(db) : sqlite3_errstr(rc)));
  sqlite3_close(db);
  // The file may be written, so "read-only" is what a damaged header says.
  if (rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB || rc == SQLITE_ERROR || rc == SQLITE_READONLY)
    e.reason = Reason::kGone;
  return e;
}

// Blocks behind the end of the log, which is used again and again: commits go on while somebody fills the disk.
void hold_room_for_log(const std::string& path) {
  const auto disk = disk_info(path);
  const os::Fd log(::open((path + "-wal").c_str(), O_WRONLY | O_CLOEXEC));
  if (disk && log)
    (void)::fallocate(log.get(), FALLOC_FL_KEEP_SIZE, 0,
                      static_cast<off_t>(std::min<uint64_t>(disk->total / 64, 4 << 20)));
}

// The damaged file goes only when the new one is whole and on the disk. Nobody has it open.
Status rebuild_database(const std::string& path, const std::string& why) {
  const std::string fresh = path + ".mended", aside = path + ".damaged";
  for (const char* suffix : {"", "-wal", "-shm"}) ::unlink((fresh + suffix).c_str());
  sqlite3* db = TRY(open_database(fresh));
  const auto saved = salvage_mirror(path, db);
  sqlite3_close(db);  // moves the log into the file, and syncs that
  if (!saved || os::exists(fresh + "-wal")) return internal_error(why + ", and no new one can be written");
  // With its log, which belongs to it.
  for (const char* suffix : {"-wal", "-shm", ""}) {
    ::unlink((aside + suffix).c_str());
    std::rename((path + suffix).c_str(), (aside + suffix).c_str());
  }
  TRY(os::rename_file(fresh, path));
  LOG_ERROR("mirror", why << ": put aside as " << aside << "; " << saved->kept << " objects could still be read, "
                          << saved->lost << " are known to be lost until the server sends them again");
  return os::sync_directory(std::filesystem::path(path).parent_path());
}

Result<sqlite3*> open_whole_database(const std::string& path) {
  if (!os::exists(path)) std::rename((path + ".mended").c_str(), path.c_str());  // cut off between two renames
  auto db = open_database(path);
  if (!db && !db.error().is(Reason::kGone)) return db;
  if (const std::string wrong = db ? check_mirror(*db) : db.error().message; !wrong.empty()) {
    if (db) sqlite3_close(*db);
    // If that fails it serves as it is: get() gives nothing that is damaged.
    if (Status s = rebuild_database(path, db ? path + ": " + wrong : wrong); !s) LOG_ERROR("mirror", s.error().message);
    db = open_database(path);
  }
  if (db) hold_room_for_log(path);
  return db;
}

}  // namespace

struct MirrorStore::Link {
  Mutex mutex;
  MirrorStore* store;
};

Result<std::unique_ptr<MirrorStore>> MirrorStore::open(const std::string& path, Executor& executor) {
  const bool is_new = !os::exists(path);
  const auto db = open_whole_database(path);
  if (!db) return internal_error(db.error().message);
  if (is_new)
    if (Status s = os::sync_directory(std::filesystem::path(path).parent_path()); !s)
      LOG_WARN("mirror", s.error().message);
  std::unique_ptr<MirrorStore> store(new MirrorStore(path, *db, executor));
  store->link_ = std::make_shared<Link>();
  store->link_->store = store.get();
  return store;
}

MirrorStore::~MirrorStore() {
  {
    std::lock_guard l(link_->mutex);
    link_->store = nullptr;
  }
  flush();
  sqlite3_close(db_);
}

std::vector<std::string> MirrorStore::tables() {
  flush();
  std::vector<std::string> found;
  std::lock_guard d(db_mutex_);
  MirrorStatement next(db_, "SELECT collection FROM object WHERE collection>? ORDER BY collection LIMIT 1");
  next.bind(1, "");
  while (sqlite3_step(next.s) == SQLITE_ROW) {
    found.push_back(next.text(0));
    sqlite3_reset(next.s);
    next.bind(1, found.back());
  }
  return found;
}

void MirrorStore::for_each(const std::string& table, const std::function<void(const std::string&, std::string)>& f,
                           const std::string& prefix) {
  flush();
  std::vector<std::string> keys;
  {
    std::lock_guard d(db_mutex_);
    MirrorStatement s(db_, "SELECT key FROM object WHERE collection=? AND key>=? ORDER BY key");
    s.bind(1, table);
    s.bind(2, prefix);
    while (sqlite3_step(s.s) == SQLITE_ROW && s.text(0).starts_with(prefix)) keys.push_back(s.text(0));
  }
  for (auto& key : keys)
    if (auto value = get(table, key)) f(key, **value);
}

std::optional<Bytes> MirrorStore::get(const std::string& table, const std::string& key) {
  {
    std::lock_guard l(mutex_);
    if (auto it = waiting_.find({table, key}); it != waiting_.end())
      return it->second ? std::optional(it->second) : std::nullopt;
  }
  std::lock_guard d(db_mutex_);
  MirrorStatement s(db_,
                    "SELECT value, sum FROM object LEFT JOIN sum USING(collection, key) WHERE collection=? AND key=?");
  s.bind(1, table);
  s.bind(2, key);
  if (sqlite3_step(s.s) != SQLITE_ROW) return std::nullopt;
  MirrorRow row{table, key, s.text(0)};
  if (sqlite3_column_type(s.s, 1) == SQLITE_NULL || row.mend(sqlite3_column_int64(s.s, 1)))
    return make_bytes(std::move(row.value));
  LOG_ERROR("mirror", table << " " << key << " is not what was written, and is taken for missing");
  return std::nullopt;
}

void MirrorStore::put(const std::string& table, const std::string& key, Bytes value, milliseconds within) {
  std::lock_guard l(mutex_);
  waiting_[{table, key}] = std::move(value);
  changes_ += within <= kSoon;
  commit_within_locked(within);
}

void MirrorStore::commit_within_locked(milliseconds within) {
  const MonoTime due = executor_.clock().mono() + within;
  if (due_ && *due_ <= due) return;
  if (due_) executor_.cancel(timer_);
  due_ = due;
  timer_ = executor_.post_after(within, [link = link_] {
    std::lock_guard held(link->mutex);
    if (link->store) link->store->flush();
  });
}

void MirrorStore::sync_soon() {
  std::lock_guard l(mutex_);
  if (std::exchange(sync_asked_, true)) return;
  executor_.post_after(kSyncTime, [link = link_] {
    std::lock_guard held(link->mutex);
    if (!link->store) return;
    if (Status s = link->store->sync(); !s) LOG_WARN("mirror", s.error().message);
  });
}

Status MirrorStore::sync() {
  {
    std::lock_guard l(mutex_);
    sync_asked_ = false;
  }
  if (!commit()) return internal_error("cannot write " + path_);
  // Not by SQLite, which would hold db_mutex_ for as long as the disk takes. It locks other files than this one, so
  // closing it lets go of nothing. What is not in it any more was synced when it was moved into the database.
  const std::string log = path_ + "-wal";
  const os::Fd fd(::open(log.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::fdatasync(fd.get()) != 0) return errno_error("sync " + log, errno);
  return {};
}

void MirrorStore::flush() { (void)commit(); }

bool MirrorStore::commit() {
  std::lock_guard d(db_mutex_);
  decltype(waiting_) batch;
  {
    std::lock_guard l(mutex_);
    if (std::exchange(due_, std::nullopt)) executor_.cancel(timer_);
    batch.swap(waiting_);
  }
  if (batch.empty()) return true;
  int code = sqlite3_exec(db_, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr);
  bool ok = code == SQLITE_OK;
  if (ok) {
    MirrorStatement put(db_, "INSERT OR REPLACE INTO object VALUES(?,?,?)");
    MirrorStatement drop(db_, "DELETE FROM object WHERE collection=? AND key=?");
    MirrorStatement sum(db_, "INSERT OR REPLACE INTO sum VALUES(?,?,?)");
    for (auto& [id, value] : batch) {
      if (value) {
        sqlite3_bind_blob(put.s, 3, value->data(), static_cast<int>(value->size()), SQLITE_STATIC);
        sqlite3_bind_int64(sum.s, 3, MirrorRow{id.first, id.second, *value}.sum());
      }
      ok = value ? put.run(id.first, id.second) && sum.run(id.first, id.second) : drop.run(id.first, id.second);
      if (!ok) break;
    }
    ok = ok && sqlite3_exec(db_, "COMMIT", nullptr, nullptr, nullptr) == SQLITE_OK;
    if (!ok) code = sqlite3_errcode(db_);
  }
  if (std::exchange(failing_, !ok) == false && !ok)
    LOG_ERROR("mirror", "cannot write the mirror: " << sqlite3_errstr(code) << "; kept in memory and tried again");
  if (ok) return true;
  sqlite3_exec(db_, "ROLLBACK", nullptr, nullptr, nullptr);
  if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB || !db_) {
    sqlite3_close(db_);
    db_ = open_whole_database(path_).value_or(nullptr);
  }
  std::lock_guard l(mutex_);
  waiting_.merge(batch);  // what came since is newer and stays
  commit_within_locked(kTryAgain);
  return false;
}

}  // namespace skerry::agent

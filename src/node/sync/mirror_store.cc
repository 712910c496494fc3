#include "node/sync/mirror_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cassert>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"
#include "lib/sqlite/sqlite.h"
#include "node/sync/mirror_salvage.h"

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
Result<store::Database> open_database(const std::string& path) {
  // SQLite gives its journal files the mode of the database file.
  int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return errno_error("open " + path, errno);
  ::close(fd);
  auto db = TRY(store::Database::open(path, SQLITE_OPEN_READWRITE, kMirrorDatabase));
  Status ready = db.run(kSetup);
  if (ready) ready = db.run(kMirrorSums);
  if (ready) return db;
  Error e = ready.error();
  const int rc = db.last_code();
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
  store::Database db = TRY(open_database(fresh));
  const auto saved = salvage_mirror(path, db);
  db.close();  // moves the log into the file, and syncs that
  if (!saved || os::exists(fresh + "-wal")) return internal_error(why + ", and no new one can be written");
  // With its log, which belongs to it.
  for (const char* suffix : {"-wal", "-shm", ""}) {
    ::unlink((aside + suffix).c_str());
    std::rename((path + suffix).c_str(), (aside + suffix).c_str());
  }
  TRY(os::rename_file(fresh, path));
  LOG_ERROR("mirror", why << ": moved to " << aside << "; " << saved->kept << " objects could still be read, "
                          << saved->lost << " are known to be lost until the server sends them again");
  return os::sync_directory(std::filesystem::path(path).parent_path());
}

// Gone if it is damaged.
Result<store::Database> open_checked_database(const std::string& path) {
  store::Database db = TRY(open_database(path));
  const std::string wrong = check_mirror(db);
  if (wrong.empty()) return db;
  const int rc = db.last_code();
  const bool lacks_resources = rc == SQLITE_CANTOPEN || rc == SQLITE_NOMEM || rc == SQLITE_BUSY;
  return Error(lacks_resources ? Reason::kInternalError : Reason::kGone, path + ": " + wrong);
}

Result<store::Database> open_whole_database(const std::string& path, bool& is_damaged) {
  if (!os::exists(path)) std::rename((path + ".mended").c_str(), path.c_str());  // cut off between two renames
  auto db = open_checked_database(path);
  if (!db && db.error().is(Reason::kGone)) db = open_checked_database(path);  // One failed read proves no damage.
  if (!db && db.error().is(Reason::kGone)) {
    // If that fails it serves as it is: get() gives nothing that is damaged.
    const Status rebuilt = rebuild_database(path, db.error().message);
    if (!rebuilt) LOG_ERROR("mirror", rebuilt.error().message);
    is_damaged = !rebuilt;
    db = open_database(path);
  }
  if (db) hold_room_for_log(path);
  return db;
}

Status write_mirror_rows(store::Database& db, const os::FileCipher* cipher,
                         const std::map<std::pair<std::string, std::string>, Bytes>& rows) {
  auto put = TRY(store::Statement::prepare(db, "INSERT OR REPLACE INTO object VALUES(?,?,?)"));
  auto erase = TRY(store::Statement::prepare(db, "DELETE FROM object WHERE collection=? AND key=?"));
  auto put_sum = TRY(store::Statement::prepare(db, "INSERT OR REPLACE INTO sum VALUES(?,?,?)"));
  for (const auto& [name, value] : rows) {
    const auto& [table, key] = name;
    if (value) {
      MirrorRow row{table, key, *value};
      if (cipher != nullptr) row.value = TRY(cipher->encrypt(*value));
      TRY(put.bind(1, table).bind(2, key).bind_blob(3, row.value).run());
      TRY(put_sum.bind(1, table).bind(2, key).bind(3, row.sum()).run());
    } else {
      TRY(erase.bind(1, table).bind(2, key).run());
    }
  }
  return {};
}

}  // namespace

struct MirrorStore::Link {
  explicit Link(MirrorStore* owner) : store(owner) {}
  Mutex mutex;
  MirrorStore* store GUARDED_BY(mutex);
};

MirrorStore::MirrorStore(std::string path, store::Database db, Executor& executor)
    : path_(std::move(path)),
      executor_(executor),
      link_(std::make_shared<Link>(this)),
      db_(std::make_unique<store::Database>(std::move(db))) {}

Result<std::unique_ptr<MirrorStore>> MirrorStore::open(const std::string& path, Executor& executor) {
  const bool is_new = !os::exists(path);
  bool is_damaged = false;
  auto db = open_whole_database(path, is_damaged);
  if (!db) return internal_error(db.error().message);
  if (is_new)
    if (Status s = os::sync_directory(std::filesystem::path(path).parent_path()); !s)
      LOG_WARN("mirror", s.error().message);
  std::unique_ptr<MirrorStore> store(new MirrorStore(path, std::move(*db), executor));
  store->is_damaged_ = is_damaged;
  return store;
}

Status MirrorStore::check_reads() const {
  if (read_errors_ == 0 || is_damaged_) return {};
  return internal_error("a read of " + path_ + " has failed; the next start checks and repairs the file");
}

Status MirrorStore::end_loading() {
  TRY(check_reads());
  is_loading_ = false;
  return {};
}

MirrorStore::~MirrorStore() {
  {
    const MutexLock l(link_->mutex);
    link_->store = nullptr;
  }
  flush();
}

// Whether there is another row.
Result<bool> MirrorStore::step(Result<store::Statement>& select) {
  constexpr uint64_t kErrorsPerMessage = 1000;
  const Result<bool> has_row = select ? select->step() : select.error();
  if (has_row) return *has_row;
  Error error = internal_error("cannot read " + path_ + ": " + has_row.error().message);
  if (read_errors_++ % kErrorsPerMessage == 0) LOG_ERROR("mirror", error.message);
  return error;
}

std::vector<std::string> MirrorStore::tables() {
  flush();
  std::vector<std::string> found;
  const MutexLock d(db_mutex_);
  auto next =
      store::Statement::prepare(*db_, "SELECT collection FROM object WHERE collection>? ORDER BY collection LIMIT 1");
  for (std::string last;; last = found.back()) {
    if (next) next->bind(1, last);
    if (!step(next).value_or(false)) return found;
    found.emplace_back(next->blob(0));
    next->reset();
  }
}

void MirrorStore::for_each(const std::string& table, const std::function<void(const std::string&, std::string)>& f,
                           const std::string& prefix) {
  flush();
  std::vector<std::string> keys;
  {
    const MutexLock d(db_mutex_);
    auto select = store::Statement::prepare(*db_, "SELECT key FROM object WHERE collection=? AND key>=? ORDER BY key");
    if (select) select->bind(1, table).bind(2, prefix);
    while (step(select).value_or(false) && select->blob(0).starts_with(prefix)) keys.emplace_back(select->blob(0));
  }
  for (auto& key : keys)
    if (auto value = get(table, key)) f(key, **value);
}

std::optional<Bytes> MirrorStore::get(const std::string& table, const std::string& key) {
  return read(table, key).value_or(std::nullopt);
}

Result<std::optional<Bytes>> MirrorStore::read(const std::string& table, const std::string& key) {
  {
    const MutexLock l(mutex_);
    if (auto it = pending_.find({table, key}); it != pending_.end())
      return it->second ? std::optional(it->second) : std::nullopt;
  }
  const MutexLock d(db_mutex_);
  auto select = store::Statement::prepare(
      *db_, "SELECT value, sum FROM object LEFT JOIN sum USING(collection, key) WHERE collection=? AND key=?");
  if (select) select->bind(1, table).bind(2, key);
  if (!TRY(step(select))) return std::nullopt;
  MirrorRow row{table, key, std::string(select->blob(0))};
  if (const auto sum = select->integer_or_null(1); !sum || row.mend(*sum))
    if (auto value = os::decrypt_stored(path_, std::move(row.value))) return make_bytes(std::move(*value));
  LOG_ERROR("mirror", table << " " << key << " fails its checksum and is treated as missing");
  return std::nullopt;
}

void MirrorStore::put(const std::string& table, const std::string& key, Bytes value, milliseconds within) {
  const MutexLock l(mutex_);
  pending_[{table, key}] = std::move(value);
  changes_ += within <= kSoon;
  schedule_commit(within);
}

void MirrorStore::schedule_commit(milliseconds within) {
  const MonoTime due = executor_.clock().mono() + within;
  if (due_ && *due_ <= due) return;
  if (due_) executor_.cancel(timer_);
  due_ = due;
  timer_ = executor_.post_after(within, [link = link_] {
    const MutexLock held(link->mutex);
    if (link->store) link->store->flush();
  });
}

void MirrorStore::sync_soon() {
  const MutexLock l(mutex_);
  if (std::exchange(sync_scheduled_, true)) return;
  executor_.post_after(kSyncTime, [link = link_] {
    const MutexLock held(link->mutex);
    if (!link->store) return;
    if (Status s = link->store->sync(); !s) LOG_WARN("mirror", s.error().message);
  });
}

Status MirrorStore::sync() {
  {
    const MutexLock l(mutex_);
    sync_scheduled_ = false;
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
  const MutexLock d(db_mutex_);
  if (is_loading_ && !check_reads()) return false;
  decltype(pending_) batch;
  {
    const MutexLock l(mutex_);
    assert(pending_.empty() || due_);
    if (std::exchange(due_, std::nullopt)) executor_.cancel(timer_);
    batch.swap(pending_);
  }
  if (batch.empty()) return true;
  store::Database& db = *db_;
  const Status written = db.transaction([&] { return write_mirror_rows(db, os::cipher_for(path_), batch); });
  const bool failed_before = std::exchange(last_commit_failed_, !written);
  if (written) return true;
  if (!failed_before)
    LOG_ERROR("mirror", "cannot write the mirror: " << written.error().message
                                                    << "; the changes stay in memory and will be retried");
  if (!db || db.last_code() == SQLITE_CORRUPT || db.last_code() == SQLITE_NOTADB) {
    db.close();
    bool is_damaged = false;
    if (auto reopened = open_whole_database(path_, is_damaged)) db = std::move(*reopened);
  }
  const MutexLock l(mutex_);
  pending_.merge(batch);  // what came since is newer and stays
  schedule_commit(kTryAgain);
  return false;
}

}  // namespace skerry::agent

#include "store/store/snapshots.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "lib/base/checksum.h"
#include "lib/base/disk_info.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "store/store/files.h"
#include "store/store/restore_steps.h"
#include "store/store/snapshot_edits.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

Result<SnapshotInfo> read_info(Database& db) {
  int64_t format = TRY(db.number("SELECT value FROM meta WHERE name='format'"));
  if (format < kOldestFormat || format > kSealedFormat)
    return internal_error("it has the unknown format " + std::to_string(format));
  SnapshotInfo info;
  info.revision = revision_of(TRY(db.number("SELECT max(id) FROM log")));
  info.objects =
      TRY(db.number("SELECT count(*) FROM log WHERE id IN (SELECT max(id) FROM log GROUP BY key) AND deleted=0"));
  return info;
}

Status attach_files(Database& db, const std::vector<AttachedFile>& files) {
  TRY(
      db.run("BEGIN; DROP TABLE IF EXISTS file; CREATE TABLE file(name TEXT PRIMARY KEY, mode INTEGER NOT NULL, "
             "content BLOB NOT NULL, sum INTEGER)"));
  {
    auto insert = TRY(Statement::prepare(db, "INSERT INTO file VALUES(?1, ?2, ?3, ?4)"));
    for (const AttachedFile& file : files) {
      insert.bind(1, file.name).bind(2, int64_t{file.mode}).bind_blob(3, file.content);
      TRY(insert.bind(4, int64_t{crc_of(file.content, crc_of(file.name))}).run());
    }
  }
  return db.run("COMMIT");
}

// Snapshots of earlier versions have no checksums for their files.
Status check_attached_files(Database& db, const std::string& path) {
  if (TRY(db.number("SELECT count(*) FROM pragma_table_info('file') WHERE name='sum'")) == 0) return {};
  auto rows = TRY(Statement::prepare(db, "SELECT name, content, sum FROM file"));
  while (TRY(rows.step()))
    if (rows.integer(2) != int64_t{crc_of(rows.blob(1), crc_of(rows.text(0)))})
      return internal_error(path + " is damaged: the checksum of " + std::string(rows.text(0)) + " does not match");
  return {};
}

// The store and all else on that disk go on writing.
Status check_room(Database& db, const std::vector<AttachedFile>& files, const std::string& to) {
  constexpr int64_t kLeftFree = 16 << 20;
  int64_t size = TRY(db.bytes_used());
  for (const AttachedFile& file : files) size += static_cast<int64_t>(file.content.size());
  const auto free = static_cast<int64_t>(TRY(disk_info(to)).available);
  if (free >= size + kLeftFree) return {};
  return Error(Reason::kServiceUnavailable, "its disk has " + std::to_string(free >> 20) +
                                                " MiB free, but a snapshot needs " + std::to_string((size >> 20) + 1) +
                                                " and must leave " + std::to_string(kLeftFree >> 20));
}

Status create_private(const std::string& path) {
  remove_database(path);
  int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return errno_error("create " + path, errno);
  ::close(fd);
  return {};
}

// So that a check reads the disk and not the memory it was written from. The file has been synced.
void forget_pages(const std::string& path) {
  int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return;
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  ::close(fd);
}

Status unlink_if_present(const std::string& path) {
  return ::unlink(path.c_str()) == 0 || errno == ENOENT ? Status() : errno_error("remove " + path, errno);
}

bool is_same_inode(const std::string& a, const std::string& b) {
  struct stat first {};
  struct stat second {};
  return ::lstat(a.c_str(), &first) == 0 && ::lstat(b.c_str(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

// Links the store as `old` and moves its write-ahead log there, which SQLite would otherwise apply to the next store.
Status keep_as_old(const std::string& path, const std::string& old) {
  const bool has_store = TRY(os::is_present(path));
  if (has_store && !is_same_inode(path, old)) {
    TRY(os::free_old_name(path));
    for (const char* suffix : {"-wal", "-shm", "-journal", ""}) TRY(unlink_if_present(old + suffix));
    if (::link(path.c_str(), old.c_str()) != 0) {
      if (errno != EPERM) return errno_error("link " + old, errno);
      std::error_code failure;  // The file system has no hard links.
      std::filesystem::copy_file(path, old, failure);
      if (failure) return internal_error("cannot copy " + path + " to " + old + ": " + failure.message());
      TRY(sync_file(old));
    }
  }
  // A log whose store is lost does not belong to `old`, which is an earlier store.
  if (!has_store) TRY(os::set_aside(path + "-wal"));
  // If the log was moved already, the one that is here was created by a reader and is empty.
  if (!TRY(os::is_present(old + "-wal")) && std::rename((path + "-wal").c_str(), (old + "-wal").c_str()) != 0 &&
      errno != ENOENT)
    return errno_error("rename " + path + "-wal", errno);
  for (const char* suffix : {"-wal", "-shm", "-journal"}) TRY(unlink_if_present(path + suffix));
  return sync_folder_of(path);
}

// `fill` makes the database in a file beside `to`; it gets its attachments, is checked and takes its name.
template <class Fill>
Result<SnapshotInfo> make_snapshot(const std::string& to, const std::vector<AttachedFile>& files, Fill fill) {
  const std::string draft = to + ".tmp";
  auto made = [&]() -> Result<SnapshotInfo> {
    TRY(create_private(draft));
    TRY(fill(draft));
    {
      auto db = TRY(Database::open(draft, SQLITE_OPEN_READWRITE));
      TRY(attach_files(db, files));
    }
    TRY(sync_file(draft));
    forget_pages(draft);
    SnapshotInfo info = TRY(check_snapshot(draft));
    TRY(publish_file(draft, to));
    return info;
  }();
  if (!made) remove_database(draft);
  return made;
}

// ---- salvage -------------------------------------------------------------------------------------------

// Copies entries of the log into the new store. Rows are read by their place in the table, over holes, from both ends;
// then one by one as the index names them, which finds what lies between two holes.
class Salvager {
 public:
  Salvager(Database& from, Database& to, const Readable& readable) : from_(from), to_(to), readable_(readable) {}

  Result<Salvaged> run() {
    insert_ = TRY(Statement::prepare(to_, "INSERT OR IGNORE INTO log VALUES(?1, ?2, ?3, ?4, ?5)"));
    if (!has_checksums(from_).value_or(true)) row_ = "id, key, deleted, value, NULL";
    has_ = TRY(Statement::prepare(to_, "SELECT 1 FROM log WHERE id=?1"));
    TRY(to_.run("BEGIN"));
    const bool whole_table = TRY(copy_upwards()) && !passed_over_;
    if (!whole_table) (void)TRY(copy(0, "SELECT " + row_ + " FROM log NOT INDEXED WHERE id>=?1 ORDER BY id DESC"));
    const bool whole_index = TRY(copy_by_index("ASC")) || TRY(copy_by_index("DESC"));
    out_.incomplete = !whole_table && !whole_index;
    copy_meta();
    TRY(to_.run("COMMIT"));
    std::sort(out_.lost.begin(), out_.lost.end());
    out_.lost.erase(std::unique(out_.lost.begin(), out_.lost.end()), out_.lost.end());
    return std::move(out_);
  }

 private:
  // Reading errors end it (false); writing errors are the caller's.
  Result<bool> copy(int64_t from_id, const std::string& sql) {
    auto rows = Statement::prepare(from_, sql.c_str());
    if (!rows) return false;
    rows->bind(1, from_id);
    while (true) {
      auto stepped = rows->step();
      if (!stepped) return false;
      if (!*stepped) return true;
      last_ = rows->integer(0);
      if (!TRY(keep(*rows))) passed_over_ = true;  // the index will name it
    }
  }

  // False if the row is not what was written.
  Result<bool> keep(const Statement& row) {
    const std::string_view key = row.text(1), value = row.blob(3);
    const bool deleted = row.integer(2) != 0;
    const auto whole = checked_value("what is salvaged", key, deleted, value, row.integer_or_null(4));
    if (!whole || (!deleted && !readable_(key, **whole))) return false;
    TRY(bind_entry(insert_, row.integer(0), key, deleted, deleted ? value : **whole).run());
    return true;
  }

  Result<bool> copy_upwards() {
    const std::string upwards = "SELECT " + row_ + " FROM log NOT INDEXED WHERE id>=?1 ORDER BY id";
    last_ = -1;
    if (TRY(copy(0, upwards))) return true;
    // On from behind the hole: steps grow, since nobody knows how wide it is.
    for (int64_t at = last_, step = 1; step < (int64_t{1} << 55); step *= 2) {
      const int64_t next = at + step;
      last_ = next;
      if (TRY(copy(next, upwards))) break;
      if (last_ != next) at = last_, step = 1;
    }
    return false;
  }

  Result<bool> copy_by_index(const std::string& order) {
    auto named = Statement::prepare(
        from_, ("SELECT id, key FROM log INDEXED BY log_key ORDER BY key " + order + ", id " + order).c_str());
    if (!named) return false;
    while (true) {
      auto stepped = named->step();
      if (!stepped) return false;
      if (!*stepped) return true;
      const int64_t id = named->integer(0);
      if (TRY(has_.bind(1, id).step())) {
        has_.reset();
        continue;
      }
      const std::string key(named->text(1));
      auto row = Statement::prepare(from_, ("SELECT " + row_ + " FROM log WHERE id=?1").c_str());
      auto found = row ? row->bind(1, id).step() : Result<bool>(row.error());
      if (!found || !*found || !TRY(keep(*row))) out_.lost.push_back(key);
    }
  }

  void copy_meta() {
    auto rows = Statement::prepare(from_, "SELECT name, value FROM meta WHERE name<>'format'");
    auto put = Statement::prepare(to_, "INSERT OR REPLACE INTO meta VALUES(?1, ?2)");
    if (!rows || !put) return;
    while (rows->step().value_or(false)) (void)put->bind(1, rows->text(0)).bind(2, rows->integer(1)).run();
  }

  Database &from_, &to_;
  const Readable& readable_;
  std::string row_ = "id, key, deleted, value, sum";
  Statement insert_, has_;
  bool passed_over_ = false;
  int64_t last_ = 0;
  Salvaged out_;
};

}  // namespace

Result<SnapshotInfo> save_snapshot(const std::string& path, const std::string& to,
                                   const std::vector<AttachedFile>& files) {
  return make_snapshot(to, files, [&](const std::string& draft) -> Status {
    // A connection of its own: a long copy must not hold up reads.
    auto db = TRY(Database::open(path, SQLITE_OPEN_READWRITE));
    TRY(check_room(db, files, draft));
    auto copy = TRY(Statement::prepare(db, "VACUUM INTO ?1"));
    return copy.bind(1, draft).run();
  });
}

Result<SnapshotInfo> check_snapshot(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  {
    auto check = TRY(Statement::prepare(db, "PRAGMA integrity_check(1)"));
    if (!TRY(check.step()) || check.text(0) != "ok")
      return internal_error(path + " is damaged: " + std::string(check.text(0)));
  }
  if (TRY(has_checksums(db))) {
    auto rows = TRY(Statement::prepare(db, "SELECT key, deleted, value, sum FROM log NOT INDEXED"));
    while (TRY(rows.step()))
      (void)TRY(checked_value(path, rows.text(0), rows.integer(1) != 0, rows.blob(2), rows.integer_or_null(3)));
  }
  TRY(check_attached_files(db, path));
  return read_info(db);
}

Result<std::vector<AttachedFile>> attached_files(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  std::vector<AttachedFile> files;
  if (TRY(db.number("SELECT count(*) FROM sqlite_master WHERE name='file'")) == 0) return files;
  auto rows = TRY(Statement::prepare(db, "SELECT name, mode, content FROM file ORDER BY name"));
  while (TRY(rows.step())) {
    AttachedFile file;
    file.name = rows.text(0);
    file.mode = static_cast<unsigned>(rows.integer(1)) & 0777;
    file.content = rows.blob(2);
    files.push_back(std::move(file));
  }
  return files;
}

Result<KeptRevisions> kept_revisions(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  KeptRevisions kept;
  kept.newest = revision_of(TRY(db.number("SELECT max(id) FROM log")));
  kept.oldest = std::min(kept.newest, std::max(revision_of(TRY(db.number("SELECT min(id) FROM log"))),
                                               TRY(db.number("SELECT value FROM meta WHERE name='compacted'"))));
  return kept;
}

Status rewind_snapshot(const std::string& path, int64_t revision) {
  const KeptRevisions kept = TRY(kept_revisions(path));
  if (revision < kept.oldest || revision > kept.newest)
    return Error(Reason::kExpired, "it has the revisions " + std::to_string(kept.oldest) + " to " +
                                       std::to_string(kept.newest) + ", not " + std::to_string(revision));
  auto db = TRY(Database::open(path, SQLITE_OPEN_READWRITE));
  const int64_t bound = std::max(kept.newest, TRY(db.number("SELECT value FROM meta WHERE name='bound'")));
  return db.run("BEGIN; DELETE FROM log WHERE id>=" + std::to_string(first_id(revision + 1)) +
                "; INSERT OR REPLACE INTO meta VALUES('bound', " + std::to_string(bound) + "); COMMIT");
}

Status prepare_restore(const std::string& draft, const std::string& path, int64_t seen) {
  // Ahead of what the store that is replaced has given out, if it can still tell.
  int64_t ahead = std::max(seen, RevisionMark::read(path).value_or(0));
  if (auto db = Database::open(path, SQLITE_OPEN_READONLY))
    ahead = std::max({ahead, db->number("SELECT value FROM meta WHERE name='bound'").value_or(0),
                      revision_of(db->number("SELECT max(id) FROM log").value_or(0))});
  if (::chmod(draft.c_str(), 0600) != 0) return errno_error("chmod " + draft, errno);
  {
    auto db = TRY(Database::open(draft, SQLITE_OPEN_READWRITE));
    const int64_t bound = TRY(db.number("SELECT value FROM meta WHERE name='bound'"));
    const int64_t last = revision_of(TRY(db.number("SELECT max(id) FROM log")));
    const std::string jump = std::to_string(std::max({bound, last, ahead}) + kRestoreJump);
    // Without a journal all changes are in the one file that is renamed. A draft that fails is discarded.
    TRY(db.run("PRAGMA journal_mode=OFF; BEGIN; INSERT OR REPLACE INTO meta VALUES('bound', " + jump +
               "); INSERT OR REPLACE INTO meta VALUES('compacted', " + jump + "); UPDATE meta SET value=" +
               std::to_string(kWrittenAlone) + " WHERE name='log_index'; DROP TABLE IF EXISTS file; COMMIT"));
  }
  TRY(sync_file(draft));
  forget_pages(draft);
  TRY(check_snapshot(draft));
  return {};
}

Status install_restore(const std::string& draft, const std::string& path) {
  if (::access(draft.c_str(), F_OK) == 0) {
    TRY(keep_as_old(path, path + "-old"));
    TRY(publish_file(draft, path));
  } else if (errno != ENOENT) {
    return errno_error("access " + draft, errno);
  }
  return RevisionMark::remove(path);
}

Status restore_snapshot(const std::string& snapshot, const std::string& path, int64_t seen) {
  auto file_lock = TRY(FileLock::acquire(path));
  TRY(check_snapshot(snapshot));
  const std::string draft = path + ".restore";
  remove_database(draft);
  std::error_code ec;
  std::filesystem::copy_file(snapshot, draft, ec);
  Status done = ec ? internal_error("cannot copy " + snapshot + " to " + draft + ": " + ec.message())
                   : prepare_restore(draft, path, seen);
  if (done) done = install_restore(draft, path);
  if (!done) remove_database(draft);
  return done;
}

Result<Salvaged> salvage_store(const std::string& path, const std::string& to, const std::vector<AttachedFile>& files,
                               const Readable& readable) {
  Salvaged salvaged;
  salvaged.saved = TRY(make_snapshot(to, files, [&](const std::string& draft) -> Status {
    auto from = TRY(Database::open(path, SQLITE_OPEN_READONLY));
    (void)from.run("PRAGMA writable_schema=ON");  // Otherwise SQLite reads nothing of a truncated file.
    auto out = TRY(Database::open(draft, SQLITE_OPEN_READWRITE));
    TRY(out.run("PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; " + schema()));
    salvaged = TRY(Salvager(from, out, readable).run());
    if (TRY(out.number("SELECT count(*) FROM log")) > 0) return {};
    const Result<int64_t> rows = from.number("SELECT count(*) FROM log");
    return internal_error("no data can be read from " + path + (rows ? "" : ": " + rows.error().message));
  }));
  return salvaged;
}

}  // namespace skerry::store

// MirrorStore is the node's SQLite file. It holds values by table and key, for the Mirror and for NodeState.
//
// Writes are batched to spare flash storage, and each commit writes all pending ones in one transaction. A commit
// survives a crash of the process. It survives a power failure only after sync() or the kernel's writeback. If a commit
// fails, its writes stay pending and are retried every five seconds.
//
// All methods are thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"

namespace skerry::store {
class Database;
class Statement;
}  // namespace skerry::store

namespace skerry::agent {

class MirrorStore {
 public:
  // The longest delay before a commit, for ordinary writes and for those that can wait to join another commit.
  static constexpr milliseconds kSoon{200};
  static constexpr milliseconds kWithOthers = std::chrono::minutes(5);

  // Creates a missing file with mode 0600. A corrupt file is renamed to "<path>.damaged" and replaced by its readable
  // rows (mirror_salvage.h). `executor` supplies the clock and runs delayed commits, which may wait for the disk.
  static Result<std::unique_ptr<MirrorStore>> open(const std::string& path, Executor& executor);
  // Commits pending writes.
  ~MirrorStore();

  // Commits pending writes and returns the names of the tables that have rows.
  std::vector<std::string> tables();
  // Commits pending writes and visits the rows whose key starts with `prefix`, in key order. `f` may use the store.
  void for_each(const std::string& table, const std::function<void(const std::string& key, std::string value)>& f,
                const std::string& prefix = "");
  // Sees pending writes too. A value that fails its checksum and cannot be repaired counts as absent.
  Result<std::optional<Bytes>> read(const std::string& table, const std::string& key) EXCLUDES_LOCK(db_mutex_, mutex_);
  // Like read(), but a row that cannot be read counts as absent too.
  std::optional<Bytes> get(const std::string& table, const std::string& key);
  // Sets the row, or erases it if `value` is null. The write is committed after `within` at the latest.
  void put(const std::string& table, const std::string& key, Bytes value, milliseconds within = kSoon);
  // Counts the writes with a delay of at most kSoon.
  uint64_t changes() const { return changes_; }
  // Counts the reads that SQLite has failed. Their rows seem absent, so compare it before acting on an absence.
  uint64_t read_errors() const { return read_errors_; }
  // Fails after such a read, unless open() could not repair the file: opening it again would not help then.
  Status check_reads() const;
  // Between these calls, nothing is committed once check_reads() fails, because a write may replace a row that only
  // seemed absent. If end_loading() fails, that remains so, and the node must not continue its start.
  void begin_loading() { is_loading_ = true; }
  Status end_loading();

  // Commits pending writes. This waits for the disk only if the write-ahead log needs a checkpoint.
  void flush() EXCLUDES_LOCK(db_mutex_, mutex_);
  // Commits pending writes and waits until they would survive a power failure. Other threads can commit meanwhile.
  Status sync() EXCLUDES_LOCK(db_mutex_, mutex_);
  // Schedules a sync() in half a second, unless one is scheduled already.
  void sync_soon();

 private:
  struct Link;
  MirrorStore(std::string path, store::Database db, Executor& executor);
  Result<bool> step(Result<store::Statement>& select);
  bool commit() EXCLUDES_LOCK(db_mutex_, mutex_);
  void schedule_commit(milliseconds within) REQUIRES_LOCK(mutex_);

  const std::string path_;
  Executor& executor_;
  const std::shared_ptr<Link> link_;  // Timers reach the store through this, because they may outlive it.
  std::atomic<uint64_t> changes_{0}, read_errors_{0};
  std::atomic<bool> is_loading_ = false;
  bool is_damaged_ = false;  // Only open() sets it.

  Mutex db_mutex_;  // Taken before mutex_.
  // Never null, but closed if a corrupt file could not be reopened.
  std::unique_ptr<store::Database> db_ GUARDED_BY(db_mutex_);
  bool last_commit_failed_ GUARDED_BY(db_mutex_) = false;

  Mutex mutex_;  // Never held during I/O, so that put() does not wait for the disk.
  std::map<std::pair<std::string, std::string>, Bytes> pending_ GUARDED_BY(mutex_);
  std::optional<MonoTime> due_ GUARDED_BY(mutex_);  // When timer_ commits. It is set whenever writes are pending.
  Executor::TimerId timer_ GUARDED_BY(mutex_) = 0;
  bool sync_scheduled_ GUARDED_BY(mutex_) = false;
};

}  // namespace skerry::agent

// SqliteStore: the implementation behind sqlite_store.h, split over sqlite_store.cc (life, callers), sqlite_writer.cc
// (writes and maintenance), sqlite_reseal.cc (encryption), sqlite_reader.cc (reads) and sqlite_copy.cc (copy.h).
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "lib/base/thread.h"
#include "lib/os/fd.h"
#include "lib/sqlite/sqlite.h"
#include "store/store/commit_queue.h"
#include "store/store/copy.h"
#include "store/store/free_pages.h"
#include "store/store/history.h"
#include "store/store/revision_mark.h"
#include "store/store/room.h"
#include "store/store/sqlite_store.h"

namespace skerry::store {

inline constexpr int64_t kFormat = 2, kSealedFormat = 3, kOldestFormat = 1;
inline constexpr int kSubBits = 8;  // id = revision << kSubBits | index in the transaction
inline constexpr int64_t first_id(int64_t revision) { return revision << kSubBits; }
inline constexpr int64_t revision_of(int64_t id) { return id >> kSubBits; }
// Ahead of all that anyone may have seen of a state that is replaced by an older one.
inline constexpr int64_t kRestoreJump = 1'000'000;
inline constexpr int64_t kLogBytesPerPage =
    4194;  // a page, its header, and a little for the commit that passes a bound
inline constexpr std::chrono::seconds kMaintainEvery{60};
// In place of the index of a former copy.
inline constexpr int64_t kWrittenAlone = -1;

// An entry of the log, for "INSERT INTO log VALUES(?1, ?2, ?3, ?4, ?5)". The last is a checksum over it, so that a disk
// that forgets is noticed where SQLite cannot: within a value.
Statement& bind_entry(Statement& insert, int64_t id, std::string_view key, bool deleted, std::string_view value);
// An error that names the key if the entry is not what was written. No `sum` (NULL): an earlier version wrote it,
// without.
Status check_entry(const std::string& path, std::string_view key, bool deleted, std::string_view value,
                   std::optional<int64_t> sum);
// Its value, null if deleted, once it is checked.
// One flipped bit of the value is no error: it is put right.
Result<Bytes> checked_value(const std::string& path, std::string_view key, bool deleted, std::string_view value,
                            std::optional<int64_t> sum);

// Stores and snapshots of earlier versions have none.
Result<bool> has_checksums(Database& db);

// The statements that make an empty store.
std::string schema();
// The least text greater than all that start with `prefix`; the keys are below it. (Keys are ASCII.)
std::string prefix_end(std::string_view prefix);

// Holds `<path>.lock` (flock) for its lifetime.
class FileLock {
 public:
  static Result<std::unique_ptr<FileLock>> acquire(const std::string& path);
  ~FileLock();

 private:
  explicit FileLock(int fd) : fd_(fd) {}
  int fd_;
};

class SqliteStore final : public Copy {
 public:
  SqliteStore(SqliteOptions options, const Clock& clock, bool is_copy);
  ~SqliteStore() override;
  Status open();

  void set_listener(Listener listener) override;
  Result<int64_t> commit(Transaction transaction) override;
  void commit_then(Transaction transaction, Done done) override;
  // One process alone has the file, and commit() returns when the listener has been told.
  Role role() const override { return Role::kLeads; }
  void on_role_change(std::function<void()>) override {}
  Status barrier() override { return {}; }
  int64_t revision() const override { return revision_.load(std::memory_order_acquire); }
  int64_t compacted() const override { return compacted_.load(std::memory_order_acquire); }
  Result<Value> get(std::string_view key) override;
  Result<Page> read(std::string_view prefix, std::string_view after, size_t limit, int64_t at_revision) override;
  Result<std::vector<Change>> changes_since(int64_t revision, std::string_view prefix, size_t limit) override;
  Status compact(int64_t revision) override;
  Status flush() override;
  Status reseal() override;
  Status snapshot(const std::string& path) override;
  Stats stats() const override;

  Position applied() override;
  Result<Ahead> begin_anew() override;
  Status decide(Ahead& ahead, Decided& decided) override;
  Status apply(std::vector<Decided>& steps, uint64_t term, uint64_t index) override;
  std::vector<Value> heartbeats(int64_t revision) override;
  Result<bool> adopt(const std::vector<Value>& values) override;
  Result<bool> apply_flush(const std::vector<Value>& values, bool last, const Position& to) override;
  Result<uint64_t> make_durable() override;
  Status install(const std::string& snapshot) override;
  bool short_of_disk() override;
  Status forget_position();

 private:
  using Group = std::span<Pending* const>;
  // A task for the maintenance thread between groups.
  struct Task {
    std::function<Status()> run;
    Status result;
    Awaited<uint32_t> done{0};
  };
  struct VolatileValue {
    int64_t revision = 0;
    Bytes value;
  };

  struct LogPlace {
    std::string key;
    int64_t id = 0;
  };

  Status between_groups(std::function<Status()> run);
  // Null if deleted. InternalError: it is not what was written; for others see Cipher::open().
  Result<Bytes> read_value(std::string_view key, bool deleted, std::string_view written,
                           std::optional<int64_t> sum) const;
  Result<Database> open_database(int cache_kib) const;
  Status create_schema();
  Status take_over_format_1();
  Status load_meta();
  Status load_position();
  Status count_stored();
  Status begin_history();
  Status check_mark(int64_t marked);

  // Whoever has the turn.
  void run_maintenance();
  bool run_group(Group group);
  Status write_group(Group group, bool& has_rows);
  void look_for_room();
  Result<int64_t> stage(Pending& pending, bool& has_rows);
  Status judge(Ahead& ahead, Decided& decided, bool& refused);
  static void weigh(Decided& decided, size_t operation, const Latest& before);
  Result<Latest> latest(const Ahead& ahead, const std::string& key);
  Status insert_rows(const Decided& decided);
  void keep_volatile(const Decided& decided);
  Status insert_heartbeat(const std::string& key, int64_t revision, std::string_view value);
  Status begin_as_copy();
  void log_has_grown(int frames);
  void start_writeback();
  void checkpoint_aside();
  Status write_as_copy(const Position& to, const std::function<Status()>& body);
  Status begin();
  Status settle(Error failed);
  Status set_meta(std::string_view name, int64_t value);
  Status write_volatile();
  bool rewind_wal_if_full();
  Status compact_step(bool& more);
  Status reseal_step(const std::string& end, LogPlace& place, bool& more);
  Status remove_traces();
  Status tell_format(bool sealed);
  Result<int64_t> last_entry();
  void maintain();
  void forget(int64_t revision);
  bool tidy();
  Status give_back_space();
  Result<bool> empty_wal();  // false: somebody reads an older state, a snapshot for example
  Status write_atomically(const std::function<Status()>& body);

  const SqliteOptions options_;
  const Clock& clock_;
  const bool is_copy_;
  std::unique_ptr<FileLock> lock_;
  FreePages file_;  // before the connections, so that it is closed after them

  Mutex turn_;  // guards these, after open(): whoever writes has it, and the maintenance thread while it works
  Database writer_;
  Statement insert_, latest_, begin_, commit_, rollback_, set_meta_, scan_, delete_before_, delete_row_;
  Ahead ahead_;  // the group being written
  Position position_;
  int64_t scanned_ = 0;
  int64_t stored_ = 0;       // the weight of all current values
  bool miscounted_ = false;  // volatile values were replaced, and not counted
  Room room_;
  RevisionMark mark_;
  MonoTime last_look_;      // for room on a full disk
  int64_t superseded_ = 0;  // bytes that the group being written makes history
  History history_;
  bool sealed_ = false;                // format is kSealedFormat, unless the group being written fails
  bool found_sealed_ = false;          // by reseal()
  std::atomic<bool> untidy_{false};    // there may be something forgotten to delete
  std::optional<MonoTime> last_gift_;  // of free space, to the disk
  MonoTime last_flush_, next_maintenance_;
  Listener listener_;

  std::atomic<int64_t> revision_{0};
  std::atomic<int64_t> compacted_{0};
  std::atomic<int64_t> stored_now_{0};
  std::atomic<uint64_t> commits_{0}, groups_{0}, volatile_commits_{0}, failures_{0};

  // Taken exclusively by the writer around COMMIT and the update of volatile_, shared by reads of the present.
  mutable SharedMutex apply_mutex_;
  std::map<std::string, VolatileValue, std::less<>> volatile_;

  // Of a copy: see checkpoint_aside().
  Database checkpointer_;  // the maintenance thread's
  int frames_per_checkpoint_ = 0;
  std::atomic<int> frames_{0};  // in SQLite's log
  std::atomic<bool> wants_writeback_{false}, wants_checkpoint_{false};
  // It stays open, because the kernel reports a failed write only to descriptors that were open at the time.
  os::Fd wal_;
  Mutex sync_mutex_;          // Taken before turn_. Of two syncs at once, only one would get the error.
  bool sync_failed_ = false;  // since the log was last emptied; under sync_mutex_

  Mutex reader_mutex_;
  Database reader_;

  CommitQueue commit_queue_;

  Mutex queue_mutex_;  // guards all below
  ConditionVariable queue_changed_;
  std::deque<std::shared_ptr<Task>> tasks_;
  bool stopping_ = false, maintenance_is_due_ = false;
  Thread maintenance_thread_;
};

}  // namespace skerry::store

// What a SqliteStore does as a Copy. Each of these takes the turn to write.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"
#include "store/store/epochs.h"
#include "store/store/files.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

constexpr int kCheckpointsPerLog = 4;
constexpr int kFramesPerWriteback = 64;
constexpr uint64_t kAmpleDisk = 256 << 20;

// A checkpoint that fails leaves the log intact, and the next one catches up.
void checkpoint(Database& db) { (void)db.checkpoint(); }

Result<Position> read_position(Database& db) {
  const int64_t term = TRY(db.number("SELECT value FROM meta WHERE name='log_term'"));
  const int64_t index = TRY(db.number("SELECT value FROM meta WHERE name='log_index'"));
  const int64_t beat = TRY(db.number("SELECT value FROM meta WHERE name='log_beat'"));
  return Position{static_cast<uint64_t>(term), static_cast<uint64_t>(index), beat};
}

}  // namespace

Result<std::unique_ptr<Copy>> open_copy(SqliteOptions options, const Clock& clock) {
  options.accept_loss = false;
  auto store = std::make_unique<SqliteStore>(std::move(options), clock, true);
  TRY(store->open());
  return std::unique_ptr<Copy>(std::move(store));
}

Status forget_position(const SqliteOptions& options, const Clock& clock) {
  SqliteStore store(options, clock, false);
  TRY(store.open());
  return store.forget_position();
}

Result<Position> position_of(const std::string& snapshot) {
  auto db = TRY(Database::open(snapshot, SQLITE_OPEN_READONLY));
  return read_position(db);
}

Status SqliteStore::forget_position() {
  std::lock_guard turn(turn_);
  return writer_.run("DELETE FROM meta WHERE name IN ('log_term', 'log_index', 'log_beat')");
}

Status SqliteStore::load_position() {
  position_ = TRY(read_position(writer_));
  if (is_copy_ && position_.index == static_cast<uint64_t>(kWrittenAlone))
    return Error(Reason::kGone, "the store " + options_.path +
                                    " was restored, or written by a single server, after it was part of an HA cluster: "
                                    "it can only be used to start a new cluster");
  return {};
}

Status SqliteStore::begin_as_copy() {
  TRY(writer_.run("DELETE FROM meta WHERE name='closed'; PRAGMA synchronous=NORMAL"));
  wal_.reset(::open((options_.path + "-wal").c_str(), O_RDONLY | O_CLOEXEC));
  if (!wal_) return errno_error("open " + options_.path + "-wal", errno);
  if (TRY(disk_info(options_.path)).available < kAmpleDisk) return {};  // SQLite's own checkpoints keep its log shorter
  checkpointer_ = TRY(open_database(64));
  frames_per_checkpoint_ = static_cast<int>(room_.most_log_bytes() / kLogBytesPerPage);
  // Shortening the log after each round, and growing it again, would keep the file system busy while writes wait.
  TRY(writer_.run("PRAGMA journal_size_limit=" + std::to_string((kCheckpointsPerLog + 1) * room_.most_log_bytes())));
  writer_.set_wal_hook([this](int frames) { log_has_grown(frames); });
  return {};
}

// After each commit.
void SqliteStore::log_has_grown(int frames) {
  const int before = frames_.exchange(frames), step = frames_per_checkpoint_;
  if (frames >= (room_.short_of_disk() ? step / 4 : 2 * kCheckpointsPerLog * step)) return checkpoint(writer_);
  const auto passes = [&](int multiple) { return frames / multiple != (frames < before ? 0 : before / multiple); };
  if (!passes(step) && !passes(kFramesPerWriteback)) return;
  std::lock_guard lock(queue_mutex_);
  (passes(step) ? wants_checkpoint_ : wants_writeback_) = true;
  queue_changed_.notify_one();
}

// A checkpoint begins by syncing SQLite's log, and the syncs of the Raft log wait behind those megabytes. So they go to
// the disk in small parts beforehand. This waits for nothing, and leaves any error for the next sync to report.
void SqliteStore::start_writeback() {
  wants_writeback_ = false;
  (void)::sync_file_range(wal_.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
}

// Copying SQLite's log into the database and syncing both takes as long as many writes, so they go on meanwhile. But
// the log is used anew only once all of it is copied: when it has grown long, they wait for the little that is left.
void SqliteStore::checkpoint_aside() {
  wants_checkpoint_ = false;
  const bool is_long = frames_ >= kCheckpointsPerLog * frames_per_checkpoint_;
  for (int round = is_long ? 2 : 1; round > 0; --round) {
    checkpoint(checkpointer_);
    // SQLite would leave that to the last. If it fails, so does that one: it has a descriptor of its own.
    if (const Status synced = file_.sync(); !synced) LOG_ERROR("store", synced.error().message);
  }
  if (!is_long) return;
  std::lock_guard turn(turn_);
  checkpoint(checkpointer_);
}

Position SqliteStore::applied() {
  std::lock_guard turn(turn_);
  return position_;
}

bool SqliteStore::short_of_disk() {
  std::lock_guard turn(turn_);
  if (room_.short_of_disk()) look_for_room();
  return room_.short_of_disk();
}

Result<Ahead> SqliteStore::begin_anew() {
  std::lock_guard turn(turn_);
  Ahead ahead;
  ahead.last_write = TRY(last_entry());
  ahead.revision = ahead.free_until = std::max(ahead_.revision, ahead.last_write + options_.volatile_room);
  return ahead;
}

Status SqliteStore::decide(Ahead& ahead, Decided& decided) {
  std::lock_guard turn(turn_);
  if (room_.short_of_disk()) look_for_room();
  bool refused = false;
  return judge(ahead, decided, refused);
}

// Where the disk is full, what was held back goes, and the next try has room.
Status SqliteStore::write_as_copy(const Position& to, const std::function<Status()>& body) {
  if (room_.short_of_disk()) look_for_room();
  const Status done = write_atomically([&]() -> Status {
    TRY(body());
    if (to.term != position_.term) TRY(set_meta("log_term", static_cast<int64_t>(to.term)));
    if (to.beat != position_.beat) TRY(set_meta("log_beat", to.beat));
    return set_meta("log_index", static_cast<int64_t>(to.index));
  });
  if (done) {
    position_ = to;
  } else {
    ++failures_;
    sealed_ = false;
    (void)room_.make_room();
  }
  return done;
}

Status SqliteStore::apply(std::vector<Decided>& steps, uint64_t term, uint64_t index) {
  std::lock_guard turn(turn_);
  Ahead ahead;
  int64_t rows = 0, superseded = 0;
  auto stage_all = [&]() -> Status {
    for (Decided& step : steps) {
      step.growth = step.superseded = 0;
      for (size_t i = 0; i < step.written.size(); ++i)
        weigh(step, i, TRY(latest(ahead, step.transaction.operations[i].key)));
      ahead.add(step);
      if (step.transaction.is_volatile) continue;
      TRY(insert_rows(step));
      rows += static_cast<int64_t>(step.written.size());
      superseded += step.superseded;
    }
    return {};
  };
  {
    std::unique_lock lock(apply_mutex_);
    TRY(index == position_.index ? stage_all() : write_as_copy({term, index, position_.beat}, stage_all));
    for (const Decided& step : steps) {
      keep_volatile(step);
      ++commits_;
      if (step.transaction.is_volatile) ++volatile_commits_;
      revision_ = ahead_.revision = step.revision;
    }
  }
  if (rows != 0) ++groups_;
  stored_now_ = stored_ += ahead.growth;
  history_.grow(clock_.mono(), ahead_.revision, rows, superseded);
  forget(history_.due(clock_.mono(), stored_));
  return {};
}

std::vector<Value> SqliteStore::heartbeats(int64_t revision) {
  std::shared_lock present(apply_mutex_);
  std::vector<Value> values;
  for (const auto& [key, value] : volatile_)
    if (value.revision > revision) values.push_back({key, value.revision, value.value});
  return values;
}

Result<bool> SqliteStore::adopt(const std::vector<Value>& values) {
  std::lock_guard turn(turn_);
  std::unique_lock lock(apply_mutex_);
  bool any = false;
  for (const Value& value : values) {
    // What cannot be looked up stays as it is.
    const Latest now = latest({}, value.key).value_or(Latest{});
    if (!now.exists || now.revision >= value.revision) continue;
    volatile_.insert_or_assign(value.key, VolatileValue{value.revision, value.value});
    any = miscounted_ = true;
  }
  return any;
}

Result<bool> SqliteStore::apply_flush(const std::vector<Value>& values, bool last, const Position& to) {
  std::lock_guard turn(turn_);
  std::unique_lock lock(apply_mutex_);
  TRY(write_as_copy({to.term, to.index, last ? to.beat : position_.beat}, [&]() -> Status {
    // For last_complete_write().
    TRY(writer_.run(last ? "DELETE FROM meta WHERE name='before_flush'"
                         : "INSERT OR IGNORE INTO meta SELECT 'before_flush', ifnull(max(id), 0) FROM log"));
    for (const Value& value : values) TRY(insert_heartbeat(value.key, value.revision, *value.value));
    return last ? set_meta("bound", to.beat) : Status();
  }));
  bool differs = false;
  for (const Value& value : values) {
    if (value.key == kEpochsKey) continue;  // It comes with a new leader's flush, and nobody watches it.
    const auto own = volatile_.find(value.key);
    differs |= own == volatile_.end() || own->second.revision != value.revision;
    if (own != volatile_.end()) volatile_.erase(own);
  }
  if (last) {
    differs |= !volatile_.empty();
    volatile_.clear();
    revision_ = ahead_.revision = std::max(ahead_.revision, to.beat);
  }
  history_.grow(clock_.mono(), ahead_.revision, static_cast<int64_t>(values.size()), 0);
  miscounted_ |= differs;
  if (last && miscounted_) miscounted_ = !count_stored();
  return differs;
}

// SQLite syncs the database before it uses its log anew, so the log is all that may be missing on the disk.
Result<uint64_t> SqliteStore::make_durable() {
  const std::lock_guard syncing(sync_mutex_);
  std::unique_lock turn(turn_);
  const uint64_t index = position_.index;
  const int64_t last = TRY(last_entry());
  // The kernel reports a failed write only once, and does not repeat it. A checkpoint writes those pages elsewhere.
  if (sync_failed_) {
    TRY(writer_.run("PRAGMA busy_timeout=0"));  // Writes must not wait for a reader.
    const Result<bool> emptied = empty_wal();
    TRY(writer_.run("PRAGMA busy_timeout=" + std::to_string(DatabaseOptions().busy_timeout_ms)));
    if (!TRY(emptied))
      return Error(Reason::kServiceUnavailable, "the store's write-ahead log could not be synced, and is still in use");
  }
  turn.unlock();
  const int failure = ::fsync(wal_.get()) == 0 ? 0 : errno;
  turn.lock();
  sync_failed_ = failure != 0;
  if (sync_failed_) return errno_error("sync " + options_.path + "-wal", failure);
  mark_.write(last);
  return index;
}

// In one transaction, and not by another file in its place: others have this one open, also other processes.
Status SqliteStore::install(const std::string& snapshot) {
  (void)TRY(check_snapshot(snapshot));
  std::lock_guard turn(turn_);
  std::unique_lock present(apply_mutex_);
  std::lock_guard reading(reader_mutex_);
  const bool was_plain = !sealed_ && TRY(last_entry()) != 0;
  TRY(TRY(Statement::prepare(writer_, "ATTACH ?1 AS sent")).bind(1, snapshot).run());
  Status done = writer_.run("PRAGMA synchronous=FULL");
  if (done)
    done = write_atomically([&]() -> Status {
      TRY(
          writer_.run("DELETE FROM main.log; INSERT INTO main.log SELECT * FROM sent.log;"
                      "DELETE FROM main.meta WHERE name<>'traces';"
                      "INSERT INTO main.meta SELECT * FROM sent.meta WHERE name<>'traces'"));
      const bool sealed = TRY(writer_.number("SELECT value FROM main.meta WHERE name='format'")) == kSealedFormat;
      return was_plain && sealed ? set_meta("traces", 1) : Status();
    });
  (void)writer_.run("DETACH sent");
  (void)writer_.run("PRAGMA synchronous=NORMAL");
  if (!done) {
    (void)room_.make_room();
    return done;
  }
  volatile_.clear();
  sealed_ = TRY(writer_.number("SELECT value FROM meta WHERE name='format'")) == kSealedFormat;
  TRY(load_meta());
  return begin_history();
}

}  // namespace skerry::store

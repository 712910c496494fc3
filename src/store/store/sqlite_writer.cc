// How SqliteStore writes groups of transactions, and its maintenance thread.
#include <algorithm>

#include "lib/base/log.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

constexpr size_t kCompactBatch = 500;                  // log entries looked at per transaction of a compaction
constexpr std::chrono::milliseconds kBetweenSteps{2};  // of a compaction, so that writers get the turn
constexpr std::chrono::milliseconds kLookEvery{500};
constexpr int kStepsPerLook = 20;
constexpr std::chrono::hours kGiveBackEvery{1};

int64_t weight_of(const Decided& decided, size_t operation) {
  const Bytes& written = decided.written[operation];
  return written ? weight(decided.transaction.operations[operation].key.size(), written->size()) : 0;
}

struct ScannedEntry {
  int64_t id;
  std::string key;
  bool deleted;
};

// Keeps whole revisions. False: there is only one.
bool keep_first_half(std::vector<ScannedEntry>& entries) {
  if (entries.empty()) return false;
  const int64_t middle = revision_of(entries[(entries.size() - 1) / 2].id);
  const int64_t last = std::min(middle, revision_of(entries.back().id) - 1);
  if (last < revision_of(entries.front().id)) return false;
  std::erase_if(entries, [&](const ScannedEntry& entry) { return revision_of(entry.id) > last; });
  return true;
}

}  // namespace

void SqliteStore::run_maintenance() {
  while (true) {
    std::shared_ptr<Task> task;
    {
      std::unique_lock lock(queue_mutex_);
      const bool was_untidy = untidy_;
      queue_changed_.wait_for(lock, was_untidy ? kBetweenSteps : kMaintainEvery, [&] {
        return stopping_ || !tasks_.empty() || untidy_ != was_untidy || wants_writeback_ || wants_checkpoint_ ||
               maintenance_is_due_;
      });
      maintenance_is_due_ = false;
      if (!tasks_.empty()) {
        task = std::move(tasks_.front());
        tasks_.pop_front();
      }
      if (stopping_ && !task) return;
    }
    if (wants_writeback_) start_writeback();
    if (wants_checkpoint_) checkpoint_aside();
    std::lock_guard turn(turn_);
    if (clock_.mono() >= next_maintenance_) {
      next_maintenance_ = clock_.mono() + kMaintainEvery;
      maintain();
    }
    if (task) {
      task->result = task->run();
      task->done.store(1);
    }
    if (untidy_) untidy_ = tidy();
  }
}

// Stages and commits the group. An error concerns the whole of it, and nothing was written.
Status SqliteStore::write_group(Group group, bool& has_rows) {
  const int64_t free_until = ahead_.free_until;
  superseded_ = 0;
  ahead_.keys.clear();
  ahead_.growth = 0;
  has_rows = false;
  Status outcome;
  for (Pending* pending : group) {
    pending->refused = false;
    pending->result = stage(*pending, has_rows);
    // A lost condition, or no room for it, concerns one transaction, anything else the whole group.
    if (!pending->result && !pending->refused) {
      outcome = pending->result.error();
      break;
    }
  }
  {
    std::unique_lock lock(apply_mutex_);
    if (outcome && writer_.in_transaction())
      if (Status done = commit_.run(); !done) outcome = settle(done.error());
    if (outcome) {
      for (Pending* pending : group)
        if (pending->result) keep_volatile(*pending);
      stored_ += ahead_.growth;
      return {};
    }
  }
  if (writer_.in_transaction()) (void)rollback_.run();
  // What may come back after a crash must stay the last with these numbers: the next write is an entry, and behind it.
  ahead_.free_until = outcome.error().is(Reason::kTimeout) ? 0 : free_until;
  return outcome;
}

// A group whose fsync has failed is taken back, but it stands in the log's file, complete, and could come back after a
// crash. The next commit is written over it, so one that reaches the disk settles that it never was.
Status SqliteStore::settle(Error failed) {
  if (writer_.last_extended_code() != SQLITE_IOERR_FSYNC || set_meta("settled", ahead_.revision)) return failed;
  return Error(Reason::kTimeout, failed.message + "; the outcome of the write is unknown until the disk works again");
}

// Returns whether the group was written to the disk.
bool SqliteStore::run_group(Group group) {
  std::lock_guard turn(turn_);
  // However fast callers write, a compaction advances by at least one step for each group.
  if (untidy_) untidy_ = tidy();
  if (room_.short_of_disk()) look_for_room();
  bool has_rows = false;
  Status outcome = write_group(group, has_rows);
  // What was held back is for those in the group that free space; the others are told.
  if (!outcome && room_.make_room()) outcome = write_group(group, has_rows);
  // After a Timeout the group may yet be durable, which a second failure must not hide.
  if (!outcome && !outcome.error().is(Reason::kTimeout) && rewind_wal_if_full()) outcome = write_group(group, has_rows);
  if (!outcome) {
    ++failures_;
    sealed_ = false;  // told again with the next such value
    LOG_ERROR("store", "a write of " << group.size() << " transactions failed: " << outcome.error().message);
    for (Pending* pending : group) pending->result = outcome.error();
  } else {
    stored_now_ = stored_;
    if (has_rows) ++groups_;
    int64_t durable = 0, rows = 0;
    for (Pending* pending : group) {
      if (!pending->result || pending->transaction.is_volatile) continue;
      durable = *pending->result;
      rows += static_cast<int64_t>(pending->transaction.operations.size());
    }
    if (durable != 0) mark_.write(durable);
    for (Pending* pending : group) {
      if (!pending->result) continue;
      ++commits_;
      if (pending->transaction.is_volatile) ++volatile_commits_;
      revision_.store(*pending->result, std::memory_order_release);
      if (listener_) listener_(*pending->result, pending->transaction);
    }
    history_.grow(clock_.mono(), ahead_.revision, rows, superseded_);
    forget(history_.due(clock_.mono(), stored_));
  }
  if (clock_.mono() >= next_maintenance_) {
    std::lock_guard lock(queue_mutex_);
    maintenance_is_due_ = true;
    queue_changed_.notify_one();
  }
  return outcome && has_rows;
}

// On a full disk the WAL may never reach the size at which it is checkpointed. After a checkpoint, the next write
// reuses it from its start.
bool SqliteStore::rewind_wal_if_full() { return room_.is_full() && writer_.run("PRAGMA wal_checkpoint(PASSIVE)"); }

// On a full disk history is given up at once: its pages are what new writes can use.
void SqliteStore::look_for_room() {
  const MonoTime now = clock_.mono();
  if (now - last_look_ < kLookEvery) return;
  last_look_ = now;
  rewind_wal_if_full();
  forget(ahead_.revision);
  bool more = true;
  for (int i = 0; i < kStepsPerLook && more; ++i)
    if (!compact_step(more)) break;
  room_.look(std::max<int64_t>(0, file_.bytes_taken() - writer_.bytes_used().value_or(0)));
}

// Decides against what the group has staged so far, and writes the rows.
Result<int64_t> SqliteStore::stage(Pending& pending, bool& has_rows) {
  // Outside a transaction, each lookup would lock and unlock the file.
  if (!pending.transaction.is_volatile) TRY(begin());
  TRY(judge(ahead_, pending, pending.refused));
  if (!pending.transaction.is_volatile) {
    TRY(begin());
    // A former copy is none from here on.
    if (!std::exchange(has_rows, true) && position_.index != 0) TRY(set_meta("log_index", kWrittenAlone));
    TRY(insert_rows(pending));
    superseded_ += pending.superseded;
  }
  return pending.revision;
}

// `refused`: the error is about this transaction, not about the disk.
Status SqliteStore::judge(Ahead& ahead, Decided& decided, bool& refused) {
  Transaction& transaction = decided.transaction;
  auto refuse = [&](Error error) {
    refused = true;
    return error;
  };
  Growth growth;
  bool replaces_plainly = true;
  decided.written.clear();
  decided.growth = decided.superseded = 0;
  for (const Operation& op : transaction.operations) {
    const Latest now = TRY(latest(ahead, op.key));
    if (op.expected != Operation::kAny && (now.exists ? now.revision : 0) != op.expected)
      return refuse(Error(Reason::kConflict, op.key + " has changed"));
    const bool puts = op.kind == Operation::Kind::kPut;
    decided.written.push_back(puts ? op.value : nullptr);
    if (puts && options_.cipher != nullptr) {
      auto sealed = options_.cipher->seal(op.key, op.value);
      if (!sealed) return refuse(sealed.error());
      decided.written.back() = std::move(*sealed);
    }
    weigh(decided, decided.written.size() - 1, now);
    growth.creates |= puts && !now.exists;
    replaces_plainly &= puts && now.exists && decided.written.back() == op.value;
  }
  growth.bytes = decided.growth;
  growth.deletes = transaction.deletes;
  growth.keeps_going = transaction.keeps_going;
  if (Status admitted = room_.admit(stored_ + ahead.growth + growth.bytes, growth); !admitted)
    return refuse(admitted.error());
  decided.revision = ++ahead.revision;  // of a group that fails they are not given out again
  if (decided.revision > ahead.free_until || (is_copy_ && !replaces_plainly)) transaction.is_volatile = false;
  if (!transaction.is_volatile) ahead.free_until = decided.revision + options_.volatile_room;
  ahead.add(decided);
  return {};
}

void SqliteStore::weigh(Decided& decided, size_t operation, const Latest& before) {
  decided.growth += weight_of(decided, operation) - before.weight;
  // That it was deleted is an entry, too.
  decided.superseded += decided.written[operation] ? before.weight : before.weight + kPerObject;
}

void Ahead::add(const Decided& decided) {
  growth += decided.growth;
  for (size_t i = 0; i < decided.written.size(); ++i)
    keys[decided.transaction.operations[i].key] = {decided.revision, decided.written[i] != nullptr,
                                                   weight_of(decided, i)};
}

void Ahead::applied(const Decided& decided) {
  for (const Operation& op : decided.transaction.operations)
    if (auto it = keys.find(op.key); it != keys.end() && it->second.revision == decided.revision) keys.erase(it);
  growth = keys.empty() ? 0 : growth - decided.growth;
}

Status SqliteStore::insert_rows(const Decided& decided) {
  int64_t id = first_id(decided.revision);
  for (size_t i = 0; i < decided.written.size(); ++i) {
    const Operation& op = decided.transaction.operations[i];
    const Bytes& written = decided.written[i];
    if (written && written != op.value) TRY(tell_format(true));
    TRY(bind_entry(insert_, id++, op.key, !written, written ? std::string_view(*written) : std::string_view()).run());
  }
  return {};
}

// With apply_mutex_.
void SqliteStore::keep_volatile(const Decided& decided) {
  for (const Operation& op : decided.transaction.operations) {
    if (decided.transaction.is_volatile && op.kind == Operation::Kind::kPut)
      volatile_.insert_or_assign(op.key, VolatileValue{decided.revision, op.value});
    else if (!volatile_.empty()) volatile_.erase(op.key);
  }
}

Result<Latest> SqliteStore::latest(const Ahead& ahead, const std::string& key) {
  if (auto it = ahead.keys.find(key); it != ahead.keys.end()) return it->second;
  // Only who has the turn changes volatile_, so no lock is needed to look.
  if (auto it = volatile_.find(key); it != volatile_.end())
    return Latest{it->second.revision, true, weight(key.size(), it->second.value->size())};
  latest_.bind(1, key);
  Latest found;
  if (TRY(latest_.step())) {
    found = {revision_of(latest_.integer(0)), latest_.integer(1) == 0, 0};
    if (found.exists) found.weight = weight(key.size(), static_cast<size_t>(latest_.integer(2)));
    latest_.reset();
  }
  return found;
}

Status SqliteStore::begin() { return writer_.in_transaction() ? Status() : begin_.run(); }

Status SqliteStore::set_meta(std::string_view name, int64_t value) {
  return set_meta_.bind(1, name).bind(2, value).run();
}

Status SqliteStore::write_atomically(const std::function<Status()>& body) {
  TRY(begin_.run());
  Status done = body();
  if (done) done = commit_.run();
  if (!done && writer_.in_transaction()) (void)rollback_.run();
  return done;
}

// Volatile values keep the revisions they were given, so their entries may stand before later ones in the log.
Status SqliteStore::insert_heartbeat(const std::string& key, int64_t revision, std::string_view value) {
  int64_t id = first_id(revision);
  // A transaction may have written several keys: find a free index.
  while (TRY(writer_.number("SELECT count(*) FROM log WHERE id=" + std::to_string(id))) != 0) ++id;
  TRY(bind_entry(insert_, id, key, false, value).run());
  // Compaction has passed this place already and will not come back.
  return revision <= scanned_ ? delete_before_.bind(1, key).bind(2, id).run() : Status();
}

Status SqliteStore::write_volatile() {
  last_flush_ = clock_.mono();
  if (volatile_.empty()) return {};
  std::unique_lock lock(apply_mutex_);
  TRY(write_atomically([&]() -> Status {
    for (const auto& [key, value] : volatile_) TRY(insert_heartbeat(key, value.revision, *value.value));
    return {};
  }));
  history_.grow(clock_.mono(), ahead_.revision, static_cast<int64_t>(volatile_.size()), 0);
  volatile_.clear();
  return {};
}

// Deletes what entries in (scanned_, compacted_] supersede, one batch of them.
Status SqliteStore::compact_step(bool& more) {
  more = false;
  const int64_t target = std::min(compacted(), TRY(last_entry()) - 1);  // the last entry stays
  if (scanned_ >= target) return {};
  std::vector<ScannedEntry> entries;
  scan_.bind(1, first_id(scanned_ + 1)).bind(2, first_id(target + 1)).bind(3, int64_t{kCompactBatch});
  while (TRY(scan_.step())) entries.push_back({scan_.integer(0), std::string(scan_.text(1)), scan_.integer(2) != 0});
  more = entries.size() == kCompactBatch;
  // A revision cut by the batch is looked at again.
  int64_t reached = more ? std::max(revision_of(entries.back().id) - 1, scanned_ + 1) : target;
  const auto delete_superseded = [&]() -> Status {
    for (const ScannedEntry& entry : entries) {
      TRY(delete_before_.bind(1, entry.key).bind(2, entry.id).run());
      if (entry.deleted) TRY(delete_row_.bind(1, entry.id).run());
    }
    return set_meta("scanned", reached);
  };
  Status done = write_atomically(delete_superseded);
  if (!done && room_.is_full()) {
    rewind_wal_if_full();
    // Overwriting deleted values takes as much space in the WAL as it frees, so this attempt leaves them in free pages.
    (void)writer_.run("PRAGMA secure_delete=FAST");
    while (!(done = write_atomically(delete_superseded)) && keep_first_half(entries)) {
      reached = revision_of(entries.back().id);
      more = true;
    }
    (void)writer_.run("PRAGMA secure_delete=ON");
  }
  TRY(done);
  scanned_ = reached;
  return {};
}

void SqliteStore::maintain() {
  const MonoTime now = clock_.mono();
  if (!is_copy_ && !volatile_.empty() && now - last_flush_ >= options_.flush_every)
    if (Status s = write_volatile(); !s)
      LOG_WARN("store", "cannot persist heartbeats, keeping them in memory: " << s.error().message);
  if (!untidy_)
    if (Status s = give_back_space(); !s)
      LOG_WARN("store", "cannot release the free space in the store's file: " << s.error().message);
  forget(history_.due(now, stored_));
  untidy_ = true;
}

// Reads below `revision` are answered with Expired from now on; tidy() deletes what only they would need.
void SqliteStore::forget(int64_t revision) {
  if (revision <= compacted()) return;
  if (Status s = set_meta("compacted", revision); !s) {
    LOG_WARN("store", "cannot compact: " << s.error().message);
    return;
  }
  compacted_ = revision;
  std::lock_guard lock(queue_mutex_);
  untidy_ = true;
  queue_changed_.notify_one();
}

// One step of deleting what is forgotten; true if there is more to do.
bool SqliteStore::tidy() {
  bool more = false;
  Status done = scanned_ < compacted() ? compact_step(more) : Status();
  if (!done) LOG_WARN("store", "cannot compact old revisions: " << done.error().message);
  return done && more;
}

Result<bool> SqliteStore::empty_wal() {
  std::lock_guard lock(reader_mutex_);
  auto checkpoint = TRY(Statement::prepare(writer_, "PRAGMA wal_checkpoint(TRUNCATE)"));
  return TRY(checkpoint.step()) && checkpoint.integer(0) == 0;
}

// Free pages are what the next writes use; more of them than history may ever take are of use to others.
Status SqliteStore::give_back_space() {
  const int64_t taken = file_.bytes_taken();
  if (taken - TRY(writer_.bytes_used()) <= history_.limit(stored_)) return {};
  const MonoTime now = clock_.mono();
  if (last_gift_ && now - *last_gift_ < kGiveBackEvery) return {};
  {
    auto checkpoint = TRY(Statement::prepare(writer_, "PRAGMA wal_checkpoint(PASSIVE)"));
    const bool done = TRY(checkpoint.step()) && checkpoint.integer(0) == 0 &&
                      checkpoint.integer(1) == checkpoint.integer(2);  // frames in the log, and of them in the file
    if (!done) return {};  // somebody reads an older state, a snapshot for example
  }
  last_gift_ = now;
  TRY(file_.give_back(TRY(writer_.number("PRAGMA freelist_count"))));
  if (const int64_t given = taken - file_.bytes_taken(); given > 0)
    LOG_INFO("store", options_.path << " gave " << (given >> 20) << " MiB back");
  return {};
}

}  // namespace skerry::store

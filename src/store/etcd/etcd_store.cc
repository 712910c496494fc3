#include "store/etcd/etcd_store.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "store/etcd/store_impl.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::etcd {
namespace {

using store::Operation;
using store::Transaction;

constexpr milliseconds kTryAgain{100};
constexpr size_t kChangeBytes = 4 << 20;  // of one answer of changes_since()

store::History::Bounds history_bounds() {
  const store::SqliteOptions same;
  return {same.keep, same.compact_after, same.compact_every, same.history_bytes};
}

Error unknown_outcome(const std::string& why) {
  return {Reason::kTimeout, "the outcome of the write is unknown: " + why};
}

Error not_heard() { return {Reason::kServiceUnavailable, "etcd's watch has not reported the write"}; }

}  // namespace

Result<std::unique_ptr<store::Store>> open_store(StoreOptions options, const Clock& clock) {
  auto store = std::make_unique<EtcdStore>(std::move(options), clock);
  TRY(store->open());
  return std::unique_ptr<store::Store>(std::move(store));
}

EtcdStore::EtcdStore(StoreOptions options, const Clock& clock)
    : options_(std::move(options)),
      clock_(clock),
      keys_(options_.access),
      id_(SystemRandom().name_suffix(12)),
      room_("", options_.limit_bytes),
      history_(history_bounds()) {}

void EtcdStore::set_listener(store::Listener listener) {
  std::lock_guard turn(turn_);
  listener_ = std::move(listener);
  reload_ = nullptr;
}

Status EtcdStore::follow(store::Listener listener, store::Reload reload) {
  std::lock_guard turn(turn_);
  reload_ = std::move(reload);
  Status loaded = this->reload();
  if (loaded) listener_ = std::move(listener);
  else reload_ = nullptr;
  return loaded;
}

void EtcdStore::on_role_change(std::function<void()> changed) {
  std::lock_guard lock(role_mutex_);
  role_changed_ = std::move(changed);
}

std::optional<MonoTime> EtcdStore::out_of_touch_since() const {
  std::lock_guard lock(mutex_);
  return trouble_since_;
}

EtcdStore::Place EtcdStore::place() const {
  std::lock_guard lock(mutex_);
  return place_;
}

Result<EtcdStore::Place> EtcdStore::usable_place(MonoTime due) {
  std::unique_lock lock(mutex_);
  // Whoever comes when it has lasted long is not kept waiting.
  if (trouble_since_) due = std::min(due, *trouble_since_ + options_.patience);
  if (heard_.wait_until(lock, due, [&] { return !trouble_since_; })) return place_;
  return Error(Reason::kServiceUnavailable, trouble_.message);
}

bool EtcdStore::hears_of(int64_t revision, MonoTime due) {
  std::unique_lock lock(mutex_);
  return heard_.wait_until(lock, due, [&] { return told_ >= revision; });
}

void EtcdStore::wake_keeper() {
  std::lock_guard lock(mutex_);
  wake_ = true;
  woken_.notify_one();
}

Status EtcdStore::barrier() {
  const Names& names = keys_.names;
  const MonoTime due = clock_.mono() + options_.patience;
  while (true) {
    const Place at = TRY(usable_place(due));
    const bool led = leads_;
    const auto answer = keys_.gateway.ask(
        "kv/txn", txn("", range(span(names.head)) + range(span(names.state)) + range(span(names.leader))));
    if (answer) {
      // The keeper may hear of it later: the process was stopped, or that thread is reading everything anew.
      if (led && entry_in(*answer, 2).value != as_leader()) set_leads(false);
      const Entry head = entry_in(*answer, 0);
      if (head.written >= at.head.written && entry_in(*answer, 1).value == at.state.text())
        return hears_of(at.state.offset + head.written, due) ? Status() : not_heard();
    }
    wake_keeper();
    if (clock_.mono() >= due) return answer ? not_heard() : answer.error();
    sleep_for(kTryAgain);
  }
}

// ---- writing -------------------------------------------------------------------------------------------

// Each server judges by what it has heard: those that write at once may pass the limit by as much.
Status EtcdStore::admit(const Transaction& transaction) {
  store::Growth growth{0, false, transaction.deletes, transaction.keeps_going};
  std::lock_guard lock(mutex_);
  for (const Operation& op : transaction.operations) {
    const auto known = weights_.find(std::hash<std::string_view>()(op.key));
    if (known != weights_.end()) growth.bytes -= known->second;
    if (op.kind != Operation::Kind::kPut) continue;
    if (!op.value) return internal_error("a put needs a value");
    growth.bytes += store::weight(op.key.size(), op.value->size());
    growth.creates |= known == weights_.end();
  }
  return room_.admit(stored_ + growth.bytes, growth);
}

Result<int64_t> EtcdStore::commit(Transaction transaction) {
  if (transaction.operations.empty() || transaction.operations.size() > Transaction::kMaxOperations)
    return internal_error("a transaction holds 1 to 256 operations");
  TRY(admit(transaction));
  const Manner manner = transaction.is_volatile ? Manner::kVolatile : Manner::kDurable;
  auto done = write(std::make_shared<const Transaction>(std::move(transaction)), manner);
  if (done) ++commits_;
  else if (!done.error().is(Reason::kConflict)) ++failures_;
  return done;
}

Result<int64_t> EtcdStore::write(std::shared_ptr<const Transaction> transaction, Manner manner) {
  const std::string mark = head_text(manner, id_ + std::to_string(++sent_));
  Pending pending{transaction};
  {
    std::lock_guard lock(mutex_);
    pending_[mark] = &pending;
  }
  auto done = try_until_known(*transaction, manner, mark, pending);
  std::lock_guard lock(mutex_);
  pending_.erase(mark);
  return done;
}

// Whether it was written, the watch tells: etcd's answer only says how long to wait for that.
Result<int64_t> EtcdStore::try_until_known(const Transaction& transaction, Manner manner, const std::string& mark,
                                           const Pending& pending) {
  const Names& names = keys_.names;
  const auto& operations = transaction.operations;
  std::string then, otherwise = range(span(names.head)) + range(span(names.state));
  for (const Operation& op : operations) {
    const std::string key = names.data + op.key;
    if (op.expected != Operation::kAny) otherwise += range(span(key));
    if (op.kind == Operation::Kind::kDelete) {
      then += erase(span(key));
      continue;
    }
    const Bytes sealed = options_.cipher ? TRY(options_.cipher->seal(op.key, op.value)) : op.value;
    then += put(key, stamp({manner == Manner::kQuiet ? op.expected : 0, *sealed}));
  }
  then += put(names.head, mark);

  const MonoTime due = clock_.mono() + options_.patience;
  std::vector<int64_t> written(operations.size(),
                               0);  // etcd's revisions of the expected values, where they are stamped
  for (int round = 0; round == 0 || clock_.mono() < due; ++round) {
    const Place at = TRY(usable_place(due));
    // Nothing is written to an etcd that has gone back.
    std::string conditions =
        written_at(span(names.state), at.state_written) + written_after(span(names.head), at.head.written - 1);
    for (size_t i = 0; i < operations.size(); ++i) {
      const int64_t expected = operations[i].expected;
      if (expected == Operation::kAny) continue;
      const int64_t usual = expected == 0 ? 0 : expected > at.state.offset ? expected - at.state.offset : -1;
      conditions += written_at(span(names.data + operations[i].key), written[i] != 0 ? written[i] : usual);
    }
    const auto answer = keys_.gateway.send("kv/txn", txn(conditions, then, otherwise), 2);
    if (!answer && !answer.error().is(Reason::kTimeout)) return answer.error();
    const bool succeeded = answer && json::boolean(*answer, "succeeded");
    const MonoTime soon = std::max(due, clock_.mono() + options_.access.timeout);
    Status settled;
    if (!answer) settled = fence(at, soon);
    else if (!hears_of(at.state.offset + (succeeded ? revision_in(*answer) : entry_in(*answer, 0).written), soon))
      settled = not_heard();
    {
      std::lock_guard lock(mutex_);
      if (pending.revision != 0) return pending.revision;
      if (!settled) return unknown_outcome(settled.error().message);
      if (succeeded) return at.state.offset + revision_in(*answer);  // it was read with everything, after a gap
      if (!answer && pending.missed) return unknown_outcome("etcd's history has a gap");
    }
    if (!answer) continue;
    if (entry_in(*answer, 1).written != at.state_written || entry_in(*answer, 0).written < at.head.written) {
      wake_keeper();
      if (round > 0) sleep_for(kTryAgain);
      continue;
    }
    for (size_t i = 0, read = 2; i < operations.size(); ++i) {
      if (operations[i].expected == Operation::kAny) continue;
      const Entry found = entry_in(*answer, read++);
      const int64_t kept = unstamp(found.value).revision;
      if (operations[i].expected != (kept != 0 || found.written == 0 ? kept : at.state.offset + found.written))
        return Error(Reason::kConflict, operations[i].key + " has been changed");
      written[i] = found.written;
    }
  }
  return Error(Reason::kServiceUnavailable, "etcd did not accept the write");
}

// After this no transaction that was sent from `at` is carried out any more, and those that were have been heard of.
Status EtcdStore::fence(const Place& at, MonoTime due) {
  const Names& names = keys_.names;
  const std::string request =
      txn(written_at(span(names.state), at.state_written) + written_after(span(names.head), at.head.written - 1),
          put(names.state, at.state.text()) + put(names.head, head_text(Manner::kQuiet, id_)), range(span(names.head)));
  wake_keeper();
  while (true) {
    const auto answer = keys_.gateway.ask("kv/txn", request);
    if (answer) {
      const int64_t head = json::boolean(*answer, "succeeded") ? revision_in(*answer) : entry_in(*answer, 0).written;
      return head >= at.head.written && hears_of(at.state.offset + head, due) ? Status() : not_heard();
    }
    if (clock_.mono() >= due) return answer.error();
    sleep_for(kTryAgain);
  }
}

Status EtcdStore::reseal() {
  if (!options_.cipher) return {};
  const int64_t offset = place().state.offset;
  for (const std::string& prefix : options_.cipher->prefixes())
    for (std::string after;;) {
      const store::Page page = TRY(keys_.page(prefix, after, 0, 0));
      for (const store::Value& lying : page.values) {
        if (!options_.cipher->is_stale(lying.key, unstamp(*lying.value).bytes)) continue;
        store::Value value = TRY(opened(lying.key, lying.revision, *lying.value, offset));
        auto same = std::make_shared<Transaction>();
        same->operations.push_back({Operation::Kind::kPut, value.key, value.value, value.revision});
        // Conflict: somebody has written it since, as it is written now.
        if (auto done = write(same, Manner::kQuiet); !done && !done.error().is(Reason::kConflict)) return done.error();
      }
      if (!page.more) break;
      after = page.values.back().key;
    }
  return {};
}

Status EtcdStore::compact(int64_t revision) {
  revision = std::min<int64_t>(revision, revision_);
  if (revision <= compacted_) return {};
  if (options_.compaction == Compaction::kNever) return {};
  if (options_.compaction == Compaction::kUnlessShared && keys_.is_shared())
    return Error(Reason::kForbidden,
                 "Skerry does not compact this etcd because it has, or may have, keys of other applications: compact "
                 "it yourself or set datastore-compaction to always, or it will fill up");
  const auto done = keys_.gateway.ask("kv/compaction", object_of(field("revision", revision - place().state.offset)));
  if (!done && !done.error().is(Reason::kExpired)) return done.error();
  std::lock_guard lock(mutex_);
  compacted_ = std::max<int64_t>(compacted_, revision);
  return {};
}

// ---- reading -------------------------------------------------------------------------------------------

Result<store::Value> EtcdStore::opened(std::string key, int64_t written, std::string_view bytes, int64_t offset) const {
  const Stamped stamped = unstamp(bytes);
  Bytes value = make_bytes(std::string(stamped.bytes));
  if (options_.cipher) value = TRY(options_.cipher->open(key, value));
  return store::Value{std::move(key), stamped.revision != 0 ? stamped.revision : offset + written, std::move(value)};
}

Error EtcdStore::too_old(int64_t revision) const {
  return {Reason::kExpired, "too old resource version: " + std::to_string(revision) + " (" +
                                std::to_string(std::max<int64_t>(compacted_, revision + 1)) + ")"};
}

Result<store::Value> EtcdStore::get(std::string_view key) {
  store::Page page = TRY(read(key, "", 1, 0));
  if (page.values.empty() || page.values[0].key != key)
    return Error(Reason::kNotFound, std::string(key) + " not found");
  return std::move(page.values[0]);
}

Result<store::Page> EtcdStore::read(std::string_view prefix, std::string_view after, size_t limit, int64_t at) {
  const bool reloads = reloading_ == Thread::self();
  const int64_t offset = (reloads ? place() : TRY(usable_place(clock_.mono() + options_.patience))).state.offset;
  if (at == 0 && reloads) at = revision_;
  if (at != 0 && (at < compacted_ || at <= offset)) return too_old(at);
  store::Page all;
  do {
    auto page = keys_.page(prefix, all.values.empty() ? after : all.values.back().key,
                           limit == 0 ? 0 : limit - all.values.size(), at == 0 ? 0 : at - offset);
    if (!page) return page.error().is(Reason::kExpired) ? too_old(at) : page.error();
    for (store::Value& lying : page->values) {
      all.values.push_back(TRY(opened(std::move(lying.key), lying.revision, *lying.value, offset)));
      if (reloads) note_size(all.values.back().key, all.values.back().value);
    }
    all.more = page->more;
    at = all.revision = offset + page->revision;
  } while (all.more && all.values.size() != limit);
  return all;
}

// By a watch of its own on all our keys: only the head tells when it has come to the end.
Result<std::vector<store::Change>> EtcdStore::changes_since(int64_t revision, std::string_view prefix, size_t limit) {
  const Place at = place();
  const int64_t offset = at.state.offset;
  if (revision < compacted_) return too_old(revision);
  std::vector<store::Change> changes;
  if (revision >= offset + at.head.written) return changes;
  const std::string wanted = keys_.names.data + std::string(prefix);
  size_t bytes = 0;
  bool complete = false;
  const std::function<Status(const Written&)> take = [&](const Written& written) -> Status {
    if (offset + written.head.written <= revision) return {};
    for (const Event& event : written.events) {
      if (is_written(written.head, Manner::kQuiet) || !event.now.key.starts_with(wanted)) continue;
      // It was compacted while it was being told.
      if (event.before.written == 0 && event.now.version != 1) return too_old(revision);
      store::Change change;
      change.revision = offset + written.head.written;
      change.key = event.now.key.substr(keys_.names.data.size());
      if (!event.deleted) change.value = TRY(opened(change.key, 0, event.now.value, 0)).value;
      if (event.before.written != 0) {
        store::Value before = TRY(opened(change.key, event.before.written, event.before.value, offset));
        change.previous = std::move(before.value);
        change.previous_revision = before.revision;
      }
      bytes += event.now.value.size() + event.before.value.size();
      changes.push_back(std::move(change));
    }
    complete =
        written.head.written >= at.head.written || (limit != 0 && changes.size() >= limit) || bytes > kChangeBytes;
    return complete ? Error() : Status();
  };
  Assembler assembler(keys_.names);
  std::optional<Error> end;
  // From `revision` itself: of the very revision that was compacted, etcd leaves out the deletions without a word.
  auto watch = keys_.gateway.watch(
      span_below(keys_.names.all) + R"(,"prev_kv":true)" +
          field("start_revision", std::max<int64_t>(1, revision - offset)),
      [&](const Json& message) { return assembler.feed(message, take); },
      [&](const Error& why) {
        std::lock_guard lock(mutex_);
        end = why;
        heard_.notify_all();
      });
  {
    std::unique_lock lock(mutex_);
    heard_.wait_for(lock, options_.patience, [&] { return end.has_value(); });
  }
  watch.reset();
  if (complete) return changes;
  if (!end) return not_heard();
  return end->is(Reason::kExpired) ? too_old(revision) : Error(Reason::kServiceUnavailable, end->message);
}

Status EtcdStore::snapshot(const std::string& path) {
  (void)TRY(keys_.save(path, {}));
  return {};
}

store::Store::Stats EtcdStore::stats() const {
  Stats stats;
  stats.commits = stats.groups = commits_;
  stats.failures = failures_;
  stats.limit_bytes = options_.limit_bytes;
  std::lock_guard lock(mutex_);
  stats.bytes_stored = stored_;
  return stats;
}

}  // namespace skerry::etcd

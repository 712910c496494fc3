// What an EtcdStore does by itself: it keeps a watch going and tells the listener, holds a lease and stands for
// election, notices an etcd that has gone back, and compacts.
#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "store/etcd/store_impl.h"

namespace skerry::etcd {
namespace {

constexpr milliseconds kLeastPause{50};  // between two looks, however often it is woken

Error went_back(int64_t has, int64_t had) {
  return {Reason::kGone, "etcd has lost acknowledged writes: " +
                             (has == 0 ? "it has no store" : "its store is at revision " + std::to_string(has)) +
                             ", but this server has seen a different history up to revision " + std::to_string(had) +
                             ". etcd was restored, emptied or replaced"};
}

Error is_closed(const State& state) {
  return {Reason::kServiceUnavailable, "the store in etcd is closed: " + state.closed};
}

}  // namespace

Status EtcdStore::open() {
  Look look = TRY(keys_.look());
  if (!look.state.closed.empty()) return is_closed(look.state);
  const int64_t marked = TRY(store::RevisionMark::read(options_.mark_path));
  if (look.state.id.empty() && options_.only_existing)
    return Error(Reason::kGone, "etcd has no store below " + keys_.names.all + ", but this server has had a cluster");
  if (look.revision() < marked || look.state.id.empty()) {
    State next;
    next.id = id_;
    if (marked > 0) {
      const Error lost = went_back(look.revision(), marked);
      if (!options_.accept_loss) return lost;
      LOG_WARN("etcd", lost.message << ". Continuing with the remaining data because --accept-data-loss is set");
      next = Keyspace::state_after(look, marked);
    }
    const Status begun = keys_.set_state(look, next, false);
    const int64_t before = look.state_written;
    look = TRY(keys_.look());
    if (!begun && look.state_written == before) return begun;  // else another server was faster
    if (look.revision() < marked) return went_back(look.revision(), marked);
  }
  if (options_.only_new && marked == 0 && look.state.id != id_)
    return Error(Reason::kConflict,
                 "this etcd has a cluster whose keys this server lacks. To join it, set --token and wait until another "
                 "of its servers is ready; to create another cluster, set another datastore-prefix");
  if (Status opened = mark_.open(options_.mark_path); !opened) LOG_WARN("etcd", opened.error().message);
  TRY(read_anew(look));
  TRY(look_after());
  keeper_ = Thread("etcd", [this] { keep(); });
  return {};
}

EtcdStore::~EtcdStore() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    woken_.notify_one();
  }
  keeper_.join();
  watch_.reset();
  // Another server leads at once.
  if (lease_ != 0 && !out_of_touch_since()) (void)keys_.gateway.ask("lease/revoke", object_of(field("ID", lease_)));
}

void EtcdStore::keep() {
  std::unique_lock lock(mutex_);
  while (true) {
    woken_.wait_for(lock, kLeastPause, [&] { return stopping_; });
    woken_.wait_for(lock, options_.look_every - kLeastPause, [&] { return wake_ || stopping_; });
    if (stopping_) return;
    wake_ = false;
    lock.unlock();
    const Status well = look_after();
    // It steps down before its lease can have ended. Should it be late, its writes still have their conditions.
    if (!well && (well.error().is(Reason::kGone) || clock_.mono() - renewed_ > options_.lease / 2)) set_leads(false);
    if (well && leads_) forget_history();
    lock.lock();
    if (well) {
      if (trouble_since_) LOG_INFO("etcd", "etcd is available again");
      trouble_since_.reset();
      heard_.notify_all();
      continue;
    }
    if (!trouble_since_ || trouble_.reason != well.error().reason) LOG_ERROR("etcd", well.error().message);
    if (!trouble_since_) trouble_since_ = clock_.mono();
    trouble_ = well.error();
  }
}

// Is what etcd has the continuation of what was heard? `before`: from before the look.
Status EtcdStore::check(const Look& look, const Place& before) {
  if (!look.state.closed.empty()) return is_closed(look.state);
  const int64_t known = before.state.offset + before.head.written;
  std::lock_guard lock(mutex_);
  if (look.state.id != before.state.id) {
    gap_ = true;
    if (look.state.offset > known) return {};  // begun anew on purpose
  } else {
    diverged_ |= look.head.written < before.head.written || look.head.version < before.head.version ||
                 (look.head.written == before.head.written && look.head.value != before.head.value);
    if (!diverged_) return {};
  }
  Error lost = went_back(look.revision(), known);
  lost.message += ". To continue with the data in etcd, start one server with --accept-data-loss";
  return lost;
}

Status EtcdStore::look_after() {
  const Place before = place();
  const Look look = TRY(keys_.look());
  TRY(check(look, before));

  const MonoTime now = clock_.mono();
  if (before.head.written >= look.head.written) behind_since_.reset();
  else if (!behind_since_ || behind_at_ != before.head.written) behind_since_ = now;
  behind_at_ = before.head.written;
  const bool silent = behind_since_ && now - *behind_since_ > options_.access.timeout / 2;
  std::unique_lock lock(mutex_);
  if (gap_ || !watching_ || silent || watched_turn_ != keys_.gateway.turn()) {
    lock.unlock();
    watch_.reset();
    behind_since_.reset();
    lock.lock();
    const int64_t heard = place_.head.written;
    const bool gap = gap_;
    watching_ = false;
    lock.unlock();
    if (gap) {
      LOG_WARN("etcd", "changes were missed: reloading all objects");
      // The watch may have come further than that look.
      const Place last = place();
      const Look fresh = TRY(keys_.look());
      TRY(check(fresh, last));
      TRY(read_anew(fresh));
      watch_from(fresh.now);
    } else {
      // Where nothing was missed it does not matter how far etcd has compacted.
      watch_from(heard == look.head.written ? look.now : heard);
    }
  } else {
    lock.unlock();
  }
  // A full etcd gives no lease, and can be read all the same.
  if (Status stood = stand_for_election(look); !stood) {
    LOG_DEBUG("etcd", "no lease: " << stood.error().message);
    if (clock_.mono() - renewed_ > options_.lease / 2) set_leads(false);
  }
  began_ = true;
  return {};
}

Status EtcdStore::read_anew(const Look& look) {
  std::lock_guard turn(turn_);
  {
    std::lock_guard lock(mutex_);
    if (look.state.id != place_.state.id) history_.begin(clock_.mono(), look.revision(), 0);
    compacted_ = std::max<int64_t>(compacted_, look.state.base);
    place_ = {look.state, look.state_written, look.head};
    revision_ = look.revision();
    gap_ = true;  // until it has gone well
    diverged_ = false;
    for (auto& [mark, pending] : pending_) pending->missed = true;
  }
  mark_.write(revision_);
  TRY(reload());
  std::lock_guard lock(mutex_);
  gap_ = false;
  told_ = revision_;
  heard_.notify_all();
  return {};
}

Status EtcdStore::reload() {
  if (!reload_) return {};
  {
    std::lock_guard lock(mutex_);
    weights_.clear();
    stored_ = 0;
  }
  reloading_ = Thread::self();
  Status loaded = reload_();
  reloading_ = nullptr;
  return loaded;
}

// What it has weighed before.
int64_t EtcdStore::note_size(std::string_view key, const Bytes& value) {
  const size_t hash = std::hash<std::string_view>()(key);
  const int64_t weight = value ? store::weight(key.size(), value->size()) : 0;
  std::lock_guard lock(mutex_);
  const int64_t before = std::exchange(weights_[hash], weight);
  if (!value) weights_.erase(hash);
  stored_ += weight - before;
  return before;
}

void EtcdStore::watch_from(int64_t revision) {
  {
    std::lock_guard lock(mutex_);
    watching_ = true;
  }
  watched_turn_ = keys_.gateway.turn();
  auto assembler = std::make_shared<Assembler>(keys_.names);
  watch_ = keys_.gateway.watch(
      span_below(keys_.names.all) + field("start_revision", revision),
      [this, assembler](const Json& message) {
        Status fed = assembler->feed(message, [this](const Written& written) { return hear(written); });
        if (assembler->leader_went) wake_keeper();
        if (assembler->compacted != 0) {
          std::lock_guard lock(mutex_);
          gap_ = true;
        }
        return fed;
      },
      [this](const Error& why) {
        LOG_DEBUG("etcd", "the watch has ended: " << why.message);
        {
          std::lock_guard lock(mutex_);
          watching_ = false;
        }
        wake_keeper();
      });
}

Status EtcdStore::hear(const Written& written) {
  std::lock_guard turn(turn_);
  const Entry& head = written.head;
  std::unique_lock lock(mutex_);
  // A watch that goes on from an earlier one begins with what that has told last.
  if (head.written < place_.head.written) return {};
  if (head.written == place_.head.written && head.value == place_.head.value) return {};
  const int64_t offset = place_.state.offset, revision = offset + head.written;
  bool fits = head.written > place_.head.written && head.version == place_.head.version + 1;
  diverged_ |= !fits;
  int64_t state_written = place_.state_written;
  for (const Event& event : written.events)
    if (event.now.key == keys_.names.state) {
      fits &= event.now.value == place_.state.text();
      state_written = event.now.written;
    }
  const auto ours = pending_.find(head.value);
  std::shared_ptr<const store::Transaction> transaction;
  if (ours != pending_.end() && ours->second->revision == 0 && !is_written(head, Manner::kQuiet))
    transaction = ours->second->transaction;
  gap_ |= !fits || written.foreign;
  if (gap_) return Error(Reason::kExpired, "received a transaction out of order");
  lock.unlock();

  if (!transaction) {
    auto theirs = std::make_shared<store::Transaction>();
    theirs->is_volatile = is_written(head, Manner::kVolatile);
    for (const Event& event : written.events) {
      if (is_written(head, Manner::kQuiet) || !event.now.key.starts_with(keys_.names.data)) continue;
      store::Operation& op = theirs->operations.emplace_back();
      op.key = event.now.key.substr(keys_.names.data.size());
      if (event.deleted) {
        op.kind = store::Operation::Kind::kDelete;
      } else if (auto value = opened(op.key, 0, event.now.value, 0)) {
        op.value = std::move(value->value);
      } else {
        lock.lock();
        gap_ = true;  // reading anew fails likewise, and says why
        return value.error();
      }
    }
    transaction = std::move(theirs);
  }
  int64_t superseded = 0;
  for (const store::Operation& op : transaction->operations)
    superseded += note_size(op.key, op.kind == store::Operation::Kind::kPut ? op.value : nullptr);
  mark_.write(revision);
  revision_ = revision;
  if (listener_) listener_(revision, *transaction);

  lock.lock();
  place_.head = head;
  place_.state_written = state_written;
  told_ = revision;
  history_.grow(clock_.mono(), revision, 1, superseded);
  if (const auto waiting = pending_.find(head.value); waiting != pending_.end() && waiting->second->revision == 0)
    waiting->second->revision = revision;
  heard_.notify_all();
  return {};
}

Status EtcdStore::stand_for_election(const Look& look) {
  const Names& names = keys_.names;
  const MonoTime now = clock_.mono();
  if (lease_ != 0 && now - renewed_ > options_.lease / 5) {
    const Json answer = TRY(keys_.gateway.ask("lease/keepalive", object_of(field("ID", lease_))));
    const Json& result = json::find(answer, "result");
    if (!result.is_object()) return error_of(500, json::find(answer, "error"));
    if (number(result, "TTL") > 0) renewed_ = now;
    else lease_ = 0;
  }
  const bool is_new = lease_ == 0;
  int64_t lease = lease_;
  if (is_new) {
    set_leads(false);
    lease = 1 + static_cast<int64_t>(SystemRandom().below(kMaxNumber));
    (void)TRY(keys_.gateway.ask("lease/grant", object_of(field("ID", lease) + field("TTL", options_.lease.count()))));
  }
  const bool listed =
      std::ranges::any_of(look.servers, [&](const Entry& server) { return server.key == options_.name; });
  if (is_new || !listed) {
    // On the condition that nobody has closed the store, as he does on the condition that no server is listed.
    const Json answer =
        TRY(keys_.gateway.ask("kv/txn", txn(written_at(span(names.state), look.state_written),
                                            put(names.servers + options_.name, options_.version, lease))));
    if (!json::boolean(answer, "succeeded")) return Error(Reason::kConflict, "the state has changed");
    if (is_new) renewed_ = now;
    lease_ = lease;
  }
  // After a crash it does not wait for its own lease to end.
  const std::string own = as_leader();
  const bool was_own = !began_ && look.leader.substr(0, look.leader.find(' ')) == options_.name;
  if (!look.leader.empty() && !was_own) {
    set_leads(look.leader == own && !is_new);
    return {};
  }
  const Json answer = TRY(keys_.gateway.ask(
      "kv/txn", txn(written_at(span(names.leader), look.leader_written), put(names.leader, own, lease_))));
  set_leads(json::boolean(answer, "succeeded"));
  return {};
}

void EtcdStore::set_leads(bool leads) {
  if (leads_.exchange(leads) == leads) return;
  LOG_INFO("etcd", (leads ? "this server leads" : "this server is no longer the leader"));
  std::lock_guard lock(role_mutex_);
  if (role_changed_) role_changed_();
}

void EtcdStore::forget_history() {
  std::unique_lock lock(mutex_);
  const int64_t due = history_.due(clock_.mono(), stored_);
  lock.unlock();
  if (due == 0) return;
  const Status done = compact(due);
  if (!done && !(done.error().is(Reason::kForbidden) && std::exchange(told_shared_, true)))
    LOG_WARN("etcd", done.error().message);
}

}  // namespace skerry::etcd

#include "store/replicated/applier.h"

#include <algorithm>

#include "lib/base/log.h"

namespace skerry::replica {
namespace {

constexpr size_t kMostHeldBytes = 8 << 20;
constexpr seconds kReloadEvery{1};

}  // namespace

Applier::Applier(const Options& options, uint64_t origin, store::Copy& copy, Requests& requests)
    : options_(options), origin_(origin), copy_(copy), requests_(requests), told_(copy.revision()) {
  now_.at = copy_.applied();
  now_.settled = now_.at.term;
  requests_.set_progress(now_);
}

Status Applier::follow(store::Listener listener, store::Reload reload) {
  std::lock_guard turn(turn_);
  listener_ = nullptr;
  reload_ = nullptr;
  TRY(read_anew(reload));
  listener_ = std::move(listener);
  reload_ = std::move(reload);
  publish();
  return {};
}

Status Applier::read_anew(const store::Reload& reload) {
  const int64_t before = told_;
  told_ = std::max(before, copy_.revision());
  const Status done = reload ? reload() : Status();
  if (done) now_.stale = now_.missing;
  else told_ = before;
  return done;
}

Status Applier::apply(std::span<const raft::Entry> entries) {
  std::lock_guard turn(turn_);
  Batch batch{now_.at, now_.settled, SystemClock().mono() + patience_};
  const Status done = [&]() -> Status {
    for (const raft::Entry& entry : entries)
      if (entry.index > batch.to.index) TRY(take(batch, entry));  // some come again after an error
    take_beats(batch);
    return write(batch);
  }();
  requests_.set_trouble(done ? "" : done.error().message);
  publish();
  return done;
}

Status Applier::take(Batch& batch, const raft::Entry& entry) {
  take_beats(batch);
  if (entry.data) {
    auto message = decode(*entry.data);
    if (message && message->kind != Kind::kWrites && message->kind != Kind::kFlush && message->kind != Kind::kTakeover)
      message = Error(Reason::kNotImplemented, "this version does not support its type: upgrade this server");
    if (!message)
      return internal_error("entry " + std::to_string(entry.index) + " cannot be applied: " + message.error().message);
    if (message->kind != Kind::kTakeover) TRY(await_beats(batch, message->position.beat));
    if (message->kind != Kind::kWrites) return take_flush(batch, entry, *message);
    for (store::Decided& step : message->steps) batch.steps.push_back(std::move(step));
    for (const Ticket& ticket : message->tickets) batch.tickets.push_back(ticket);
    batch.settled = entry.term;
  }
  batch.to.term = entry.term;
  batch.to.index = entry.index;
  return {};
}

Status Applier::take_flush(Batch& batch, const raft::Entry& entry, const Message& flush) {
  TRY(write(batch));
  const Position to{entry.term, entry.index, flush.last ? flush.revision : now_.at.beat};
  if (TRY(copy_.apply_flush(flush.values, flush.last, to))) miss();
  batch.to = now_.at = to;
  if (!flush.last) return {};
  batch.settled = now_.settled = entry.term;
  now_.missing = false;
  patience_ = options_.late;
  if (to.beat > told_) tell(to.beat, {});
  if (flush.kind == Kind::kTakeover && flush.ticket.origin == origin_) taken_over_ = entry.term;
  return {};
}

// They stay held until they are applied for sure.
void Applier::take_beats(Batch& batch) {
  std::lock_guard lock(held_mutex_);
  while (!now_.missing) {
    const auto next = held_.find({batch.to.term, batch.to.beat});
    if (next == held_.end() || next->second.position.index > batch.to.index) return;
    // A snapshot, or the file after a start, has entries without the heartbeats between them: those come too late.
    if (next->second.steps[0].revision <= (batch.steps.empty() ? copy_.revision() : batch.steps.back().revision))
      return miss();
    batch.steps.push_back(next->second.steps[0]);
    batch.tickets.push_back(next->second.tickets[0]);
    batch.to.beat = batch.steps.back().revision;
    patience_ = options_.late;
  }
}

// Heartbeats come another way than entries, and may be overtaken.
Status Applier::await_beats(Batch& batch, int64_t beat) {
  if (now_.missing || batch.to.beat == beat) return {};
  TRY(write(batch));
  publish();
  while (batch.to.beat < beat) {
    const int64_t before = batch.to.beat;
    {
      std::unique_lock lock(held_mutex_);
      held_changed_.wait_until(lock, batch.beats_due, [&] { return held_.contains({batch.to.term, before}); });
    }
    take_beats(batch);
    if (batch.to.beat == before) break;
  }
  TRY(write(batch));
  if (batch.to.beat != beat) miss();
  return {};
}

Status Applier::write(Batch& batch) {
  if (batch.steps.empty() && batch.to.index == now_.at.index) return {};
  TRY(copy_.apply(batch.steps, batch.to.term, batch.to.index));
  now_.at = batch.to;
  now_.settled = batch.settled;
  for (size_t i = 0; i < batch.steps.size(); ++i) {
    store::Decided& step = batch.steps[i];
    step.transaction.context = requests_.comes_by(batch.tickets[i], step, batch.to.index);
    if (unseal(step)) tell(step.revision, step.transaction);
    else now_.stale = true;
  }
  batch.steps.clear();
  batch.tickets.clear();
  return {};
}

// Without the key a member goes on copying, and its user reads anew once it can.
bool Applier::unseal(store::Decided& step) const {
  for (size_t i = 0; i < step.written.size(); ++i) {
    store::Operation& op = step.transaction.operations[i];
    if (op.value || !step.written[i]) continue;
    const store::Cipher* cipher = options_.store.cipher;
    const Result<Bytes> value =
        cipher ? cipher->open(op.key, step.written[i]) : internal_error("this server has no encryption keys");
    if (!value) {
      LOG_ERROR("replica", op.key << " is encrypted, and this server cannot read it: " << value.error().message);
      return false;
    }
    op.value = *value;
  }
  return true;
}

void Applier::tell(int64_t revision, const store::Transaction& transaction) {
  if (now_.stale && reload_) return;
  told_.store(revision, std::memory_order_release);
  if (listener_) listener_(revision, transaction);
}

void Applier::miss() {
  if (!now_.missing)
    LOG_INFO("replica", "heartbeats were missed: all objects will be reloaded when the Raft log delivers them");
  now_.missing = now_.stale = true;
  requests_.doubt(false);
}

void Applier::publish() {
  if (now_.stale && !now_.missing && SystemClock().mono() >= reload_at_) {
    requests_.set_progress(now_);
    if (const Status done = read_anew(reload_); !done) {
      LOG_ERROR("replica", "cannot reload the store: " << done.error().message);
      reload_at_ = SystemClock().mono() + kReloadEvery;
    }
  }
  requests_.set_progress(now_);
  std::lock_guard lock(held_mutex_);
  while (!held_.empty() && held_.begin()->first < std::pair(now_.at.term, now_.at.beat)) {
    held_bytes_ -= bytes_of(held_.begin()->second.steps[0].transaction);
    held_.erase(held_.begin());
  }
  has_work_ = now_.stale || (expected_.term >= now_.at.term && expected_.beat > now_.at.beat);
}

Status Applier::install(const std::string& snapshot) {
  std::lock_guard turn(turn_);
  const Status done = copy_.install(snapshot);
  requests_.set_trouble(done ? "" : done.error().message);
  if (!done) return done;
  requests_.doubt(true);
  now_.at = copy_.applied();
  now_.settled = now_.at.term;
  now_.stale = true;
  now_.missing = false;  // as far as it knows
  patience_ = {};
  publish();
  return {};
}

bool Applier::hold(Message beat) {
  const Position position{beat.position.term, beat.position.index, beat.steps[0].revision};
  if (position.beat <= beat.position.beat || !beat.steps[0].transaction.is_volatile) return false;
  {
    std::lock_guard lock(held_mutex_);
    const size_t bytes = bytes_of(beat.steps[0].transaction);
    if (held_.try_emplace({position.term, beat.position.beat}, std::move(beat)).second) held_bytes_ += bytes;
    while (held_bytes_ > kMostHeldBytes && held_.size() > 1) {
      held_bytes_ -= bytes_of(held_.begin()->second.steps[0].transaction);
      held_.erase(held_.begin());
    }
    has_work_ = true;
    held_changed_.notify_one();
  }
  expect(position);
  return true;
}

bool Applier::expect(const Position& position) {
  std::lock_guard lock(held_mutex_);
  if (std::pair(position.term, position.beat) <= std::pair(expected_.term, expected_.beat)) return false;
  expected_ = position;
  return has_work_ = true;
}

void Applier::adopt(const std::vector<store::Value>& values) {
  std::lock_guard turn(turn_);
  if (!copy_.adopt(values).value_or(false)) return;
  miss();
  publish();
}

MonoTime Applier::work() {
  if (!has_work_) return MonoTime::max();
  std::lock_guard turn(turn_);
  Batch batch{now_.at, now_.settled};
  take_beats(batch);
  if (const Status done = write(batch); !done) {
    LOG_ERROR("replica", "a heartbeat cannot be applied: " << done.error().message);
    miss();
  }
  const MonoTime now = SystemClock().mono(), due = watch_for_loss(now);
  publish();
  return has_work_ ? std::min(due, now + options_.late) : MonoTime::max();
}

// Where no entry follows a heartbeat that was lost, only the leader's word tells of it.
MonoTime Applier::watch_for_loss(MonoTime now) {
  auto lacks = [&](const Position& p) {
    return !now_.missing && p.term == now_.at.term && p.index <= now_.at.index && p.beat > now_.at.beat;
  };
  std::unique_lock lock(held_mutex_);
  if (held_.contains({now_.at.term, now_.at.beat})) return MonoTime::max();  // it has just come, or waits for an entry
  if (!lacks(overdue_)) {
    overdue_ = lacks(expected_) ? expected_ : Position{};
    overdue_since_ = now;
  }
  lock.unlock();
  if (!lacks(overdue_)) return MonoTime::max();
  if (now < overdue_since_ + patience_) return overdue_since_ + patience_;
  miss();
  return MonoTime::max();
}

}  // namespace skerry::replica

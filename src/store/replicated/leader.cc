#include "store/replicated/leader.h"

#include <algorithm>

#include "lib/base/log.h"
#include "store/store/epochs.h"

namespace skerry::replica {
namespace {

constexpr size_t kEntryBytes = 1 << 20;
constexpr milliseconds kLookAgain{2}, kProposeAgain{20}, kProposeFor{1500}, kToStepAside{500};
constexpr seconds kTickEvery{1}, kFlushAgain{60}, kStepAsideEvery{30};

}  // namespace

bool Leader::receive(raft::MemberId from, Message message) {
  std::unique_lock lock(mutex_);
  if (const Position serving = serving_; message.kind == Kind::kBarrier && message.position.term == serving.term) {
    lock.unlock();
    answer({from, std::move(message)}, {serving, int64_t{0}}, true);
    return false;
  }
  // Who is dropped asks again.
  if (inbox_.size() < 2 * parts_.options.store.max_queue) inbox_.push_back({from, std::move(message)});
  return true;
}

MonoTime Leader::work() {
  const raft::Leadership leadership = parts_.node.leadership();
  const MonoTime now = SystemClock().mono();
  if (term_.number != 0 && term_.number != leadership.term) term_ = {};
  if (!leadership.leads && leadership.leader == parts_.node.identity().id) return MonoTime::max();  // soon
  std::vector<Mail> mails;
  {
    std::lock_guard lock(mutex_);
    mails.swap(inbox_);
  }
  if (!leadership.leads) return MonoTime::max();
  if (term_.number == 0) {
    term_.number = leadership.term;
    gather(now);
  }
  for (Mail& mail : mails)
    if (mail.message.position.term == term_.number) sort(std::move(mail));

  if (!term_.begun) {
    if (term_.gathered.size() < term_.to_gather && now < term_.gather_until) return term_.gather_until;
    if (!flush(Kind::kTakeover, now)) return now + kProposeAgain;
  }
  const bool quiet = is_quiet();
  if (now >= term_.flush_at) {
    if (!quiet && term_.decided.beat != term_.flushed.beat) return now + kLookAgain;
    flush_when_quiet(now);
  }
  while (!term_.waiting.empty() && now >= term_.retry_at) decide_batch(now);

  MonoTime due = term_.waiting.empty() ? term_.flush_at : term_.retry_at;
  const bool has_beats = term_.decided.beat != term_.flushed.beat;
  if (now >= term_.tick_at) {
    term_.tick_at = now + kTickEvery;
    if (has_beats) parts_.to_rest({Kind::kTick, term_.decided});
  }
  return has_beats || !term_.under_way.empty() ? std::min(due, term_.tick_at) : due;
}

// A heartbeat that was acknowledged has, as a rule, reached a majority: so one of any other has it.
void Leader::gather(MonoTime now) {
  size_t copies = 0, votes = 0;
  for (const raft::Member& member : parts_.node.members()) {
    copies += member.kind == raft::Kind::kVoter;
    votes += member.kind != raft::Kind::kLearner;
  }
  term_.to_gather = copies == 0 ? 0 : std::min(votes / 2, copies - 1);
  term_.gather_until = now + parts_.options.late;
  const Position at = parts_.requests.progress().at;
  parts_.to_rest({Kind::kGather, {term_.number, at.index, at.beat}});
}

void Leader::sort(Mail mail) {
  const Message& message = mail.message;
  switch (message.kind) {
    case Kind::kCommit:
      return take_write(std::move(mail));
    case Kind::kBarrier:
    case Kind::kFlushNow:
      // Before the takeover, that is the flush that they wait for.
      if (term_.begun && message.kind == Kind::kBarrier) return answer(mail, {term_.decided, int64_t{0}});
      if (term_.wait_for_flush.size() < parts_.options.store.max_queue) term_.wait_for_flush.push_back(std::move(mail));
      term_.flush_at = {};
      return;
    case Kind::kMissed:
      // Otherwise there is one ahead of it in the log.
      if (message.position.index >= term_.flushed.index) term_.flush_at = {};
      return;
    case Kind::kGathered:
      if (term_.begun) return;
      parts_.applier.adopt(message.values);
      if (message.last) term_.gathered.insert(mail.from);
      return;
    default:
      return;
  }
}

void Leader::take_write(Mail mail) {
  const Ticket ticket = mail.message.ticket;
  if (term_.waiting.size() >= 2 * parts_.options.store.max_queue) return;
  Taken& taken = term_.taken[ticket.origin];
  taken.floor = std::max(taken.floor, mail.message.floor);
  taken.tickets.erase(taken.tickets.begin(), taken.tickets.lower_bound(taken.floor));
  if (ticket.number < taken.floor) return;
  const auto [known, is_new] = taken.tickets.try_emplace(ticket.number);
  if (is_new) term_.waiting.push_back(std::move(mail));
  else if (known->second) answer(mail, *known->second);
}

// Forgets what has been applied. True: that is all.
bool Leader::is_quiet() {
  const Progress progress = parts_.requests.progress();
  for (; !term_.under_way.empty(); term_.under_way.pop_front()) {
    const UnderWay& first = term_.under_way.front();
    if (progress.at.index < first.to.index || (progress.at.beat < first.to.beat && !progress.missing)) return false;
    for (const store::Decided& step : first.steps) term_.ahead.applied(step);
  }
  return progress.at.index >= term_.flushed.index;
}

Status Leader::flush(Kind kind, MonoTime now) {
  if (kind == Kind::kTakeover) {
    term_.ahead = TRY(parts_.copy.begin_anew());
    term_.decided.term = term_.number;
  }
  if (kind == Kind::kTakeover || term_.decided.beat != term_.flushed.beat) {
    Message form{kind, term_.decided, {parts_.origin, 0}};
    // A number of its own: what a member had without these values is of an earlier revision than with them.
    form.revision = term_.ahead.revision + (kind == Kind::kFlush ? 1 : 0);
    std::vector<store::Value> values = parts_.copy.heartbeats(0);
    // As part of the takeover, the epoch is there before this leader answers anybody.
    if (kind == Kind::kTakeover && parts_.options.records_epochs) {
      const auto earlier = store::epochs_of(parts_.copy);
      if (earlier || (parts_.options.store.accept_loss && parts_.node.members().size() == 1)) {
        const auto origin = static_cast<int64_t>(parts_.node.identity().cluster);
        std::string epochs =
            store::with_new_epoch(earlier.value_or(store::Epochs()), term_.ahead.last_write, form.revision, origin);
        values.push_back({store::kEpochsKey, ++form.revision, make_bytes(std::move(epochs))});
      }
    }
    term_.decided.index = TRY(parts_.node.propose(term_.number, encode_in_parts(form, values)));
    term_.decided.beat = term_.ahead.revision = form.revision;
    term_.flushed = term_.decided;
    term_.begun = true;
    serve(term_.decided);
  }
  term_.flush_at = now + parts_.options.store.flush_every;
  for (const Mail& mail : std::exchange(term_.wait_for_flush, {})) answer(mail, {term_.decided, int64_t{0}});
  return {};
}

void Leader::flush_when_quiet(MonoTime now) {
  const Status done = flush(Kind::kFlush, now);
  if (done) return;
  LOG_WARN("replica", "cannot persist heartbeats, keeping them in memory: " << done.error().message);
  term_.flush_at = now + kFlushAgain;
  for (const Mail& mail : std::exchange(term_.wait_for_flush, {})) answer(mail, {term_.flushed, done.error()});
}

// One entry, and the heartbeats before it.
void Leader::decide_batch(MonoTime now) {
  Message entry{Kind::kWrites};
  std::vector<Mail> mails;  // whose outcomes stand and fall with it
  std::vector<Result<int64_t>> results;
  store::Ahead& ahead = term_.ahead;
  int64_t revision = 0, free_until = 0;  // before it
  for (size_t bytes = 0; !term_.waiting.empty() && bytes < kEntryBytes; term_.waiting.pop_front()) {
    Mail& mail = term_.waiting.front();
    store::Decided step;
    step.transaction = mail.message.steps[0].transaction;
    if (entry.steps.empty()) revision = ahead.revision, free_until = ahead.free_until;
    else if (step.transaction.is_volatile) break;
    Status decided = store::check_bounds(step.transaction);
    if (decided) decided = parts_.copy.decide(ahead, step);
    if (!decided && leaves_to_another(decided.error(), now)) break;
    if (!decided && entry.steps.empty()) {
      settle(mail, decided.error(), true);
    } else if (decided && step.transaction.is_volatile) {
      send_beat(mail, std::move(step));
    } else {
      bytes += bytes_of(step.transaction);
      results.push_back(decided ? Result<int64_t>(step.revision) : decided.error());
      if (decided) {
        entry.steps.push_back(std::move(step));
        entry.tickets.push_back(mail.message.ticket);
      }
      mails.push_back(std::move(mail));
    }
  }
  if (entry.steps.empty()) return;
  entry.position = term_.decided;
  const Result<uint64_t> index = parts_.node.propose(term_.number, {encode(entry)});
  if (!index) {
    ahead = {{}, 0, revision, free_until};
    return take_back(std::move(mails), index.error(), now);
  }
  term_.failing_since.reset();
  term_.decided.index = *index;
  term_.under_way.push_back({term_.decided, std::move(entry.steps)});
  for (size_t i = 0; i < mails.size(); ++i) settle(mails[i], results[i], !results[i]);
}

// Another member's disk may have room. Not more often, as all may be full.
bool Leader::leaves_to_another(const Error& refusal, MonoTime now) {
  if (!refusal.is(Reason::kServiceUnavailable) || now < step_aside_at_ || !parts_.copy.short_of_disk()) return false;
  step_aside_at_ = now + kStepAsideEvery;
  term_.retry_at = now + kToStepAside;
  parts_.node.step_aside();
  return true;
}

void Leader::send_beat(const Mail& mail, store::Decided step) {
  Message beat{Kind::kBeat, term_.decided};
  beat.steps.push_back(std::move(step));
  beat.tickets.push_back(mail.message.ticket);
  term_.decided.beat = beat.steps[0].revision;
  term_.under_way.push_back({term_.decided, beat.steps});
  serve(term_.decided);
  parts_.to_rest(beat);
  parts_.send(parts_.node.identity().id, std::move(beat));
  settle(mail, term_.decided.beat, true);
}

// Nothing of them was appended. Most often the lead is being handed over, and their origins turn to the next.
void Leader::take_back(std::vector<Mail> mails, const Error& error, MonoTime now) {
  for (const UnderWay& each : term_.under_way)
    for (const store::Decided& step : each.steps) term_.ahead.add(step);
  if (!term_.failing_since) term_.failing_since = now;
  if (now - *term_.failing_since >= kProposeFor) {
    for (const Mail& mail : mails) settle(mail, error, true);
    return;
  }
  for (; !mails.empty(); mails.pop_back()) term_.waiting.push_front(std::move(mails.back()));
  term_.retry_at = now + kProposeAgain;
}

void Leader::settle(const Mail& mail, Result<int64_t> result, bool answers) {
  const Fate::Answer outcome{term_.decided, std::move(result)};
  auto& tickets = term_.taken[mail.message.ticket.origin].tickets;
  if (const auto known = tickets.find(mail.message.ticket.number); known != tickets.end()) known->second = outcome;
  if (answers) answer(mail, outcome);
}

void Leader::answer(const Mail& mail, const Fate::Answer& outcome, bool is_read) {
  Message reply{Kind::kAnswer, outcome.position, mail.message.ticket};
  if (outcome.result) reply.revision = *outcome.result;
  else reply.error = outcome.result.error();
  parts_.node.confirm(outcome.position.term,
                      [this, to = mail.from, is_read, reply = std::move(reply)](Result<uint64_t> committed) mutable {
                        if (!committed) return;
                        if (is_read) reply.position.index = std::max(reply.position.index, *committed);
                        parts_.send(to, std::move(reply));
                      });
}

void Leader::serve(const Position& position) {
  std::lock_guard lock(mutex_);
  serving_ = position;
}

}  // namespace skerry::replica

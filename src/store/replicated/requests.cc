#include "store/replicated/requests.h"

#include <algorithm>

namespace skerry::replica {
namespace {

constexpr int kWritesWaitLonger = 5;  // before they are sent again: they may be large, and wait for disks

bool may_be_written(const Fate& fate) {
  return fate.writes && fate.sent_in != 0 && !(fate.answer && !fate.answer->result);
}

}  // namespace

Verdict verdict_on(const Fate& fate, const Progress& progress) {
  const Position& at = progress.at;
  if (fate.applied_by != 0) return at.index >= fate.applied_by && !progress.stale ? Verdict::kApplied : Verdict::kWait;
  if (fate.answer && !progress.stale) {
    const Position& needed = fate.answer->position;
    if (at.term == needed.term && at.index >= needed.index && at.beat >= needed.beat) return Verdict::kAnswered;
  }
  if (fate.sent_in == 0 || progress.settled <= fate.sent_in) return Verdict::kWait;
  if (may_be_written(fate) && fate.doubtful) return Verdict::kUnknown;
  // A heartbeat that the new leader has kept.
  if (fate.applied_as != 0) return progress.stale ? Verdict::kWait : Verdict::kApplied;
  return Verdict::kSendAnew;
}

Requests::Requests(const Options& options, uint64_t origin, Send send)
    : options_(options), origin_(origin), send_(std::move(send)), lost_since_(SystemClock().mono()) {}

Result<int64_t> Requests::run(Kind kind, store::Transaction transaction, milliseconds at_most) {
  Request request;
  request.transaction = std::move(transaction);
  request.fate.writes = kind == Kind::kCommit;
  std::unique_lock lock(mutex_);
  if (open_.size() >= options_.store.max_queue) {
    Error error(Reason::kTooManyRequests, "too many requests are waiting for the other servers");
    error.retry_after_s = 1;
    return error;
  }
  const uint64_t number = ++last_number_;
  open_[number] = &request;
  Result<int64_t> result = see_through(lock, kind, number, request, at_most);
  open_.erase(number);
  return result;
}

Result<int64_t> Requests::see_through(std::unique_lock<Mutex>& lock, Kind kind, uint64_t number, Request& request,
                                      milliseconds at_most) {
  Fate& fate = request.fate;
  const MonoTime began = SystemClock().mono();
  for (MonoTime send_at = began;;) {
    const MonoTime now = SystemClock().mono();
    switch (verdict_on(fate, progress_)) {
      case Verdict::kAnswered:
        return fate.answer->result;
      case Verdict::kApplied:
        return fate.applied_as;
      case Verdict::kUnknown:
        return Error(Reason::kTimeout, "the leader was lost: the outcome of the write is unknown");
      case Verdict::kSendAnew:
        fate = Fate{fate.writes};
        send_at = now;
        break;
      case Verdict::kWait:
        break;
    }
    const MonoTime limit = std::min(limit_of(fate, began, now), began + at_most);
    if (now >= limit) return give_up(fate, began, now);
    if (const bool sends = can_send(fate); !sends || now < send_at) {
      request.changed.wait_until(lock, sends ? std::min(limit, send_at) : limit);
      continue;
    }
    fate.sent_in = leadership_.term;
    send_at = now + options_.late * (fate.writes ? kWritesWaitLonger : 1);
    Message message{kind, {leadership_.term, 0, 0}, {origin_, number}, open_.begin()->first};
    const raft::MemberId leader = leadership_.leader;
    lock.unlock();
    if (kind == Kind::kCommit) {
      (message.steps.emplace_back().transaction = request.transaction).context = nullptr;
      message.tickets.push_back(message.ticket);
    }
    send_(leader, std::move(message));
    lock.lock();
  }
}

bool Requests::can_send(const Fate& fate) const {
  if (leadership_.leader == 0 || progress_.settled != leadership_.term) return false;
  if (fate.answer || fate.applied_by != 0) return false;
  return !fate.writes || (!progress_.stale && trouble_.empty());
}

MonoTime Requests::limit_of(const Fate& fate, MonoTime began, MonoTime now) const {
  const bool under_way = fate.answer || may_be_written(fate);
  MonoTime limit = began + (under_way ? options_.write_patience : options_.patience);
  if (!fate.writes && !fate.answer && now < unheard_until_) limit = std::min(limit, began + 2 * options_.late);
  return lost_since_ ? std::min(limit, *lost_since_ + options_.patience) : limit;
}

Error Requests::give_up(const Fate& fate, MonoTime began, MonoTime now) {
  std::string why = "this server is behind the others and is catching up";
  if (!trouble_.empty()) {
    why = "this server cannot keep up with the others: " + trouble_;
  } else if (leadership_.leader == 0) {
    why = "this server cannot reach a majority of the servers (no quorum)";
  } else if (fate.sent_in != 0 && !fate.answer && fate.applied_by == 0) {
    why = "no answer came from a majority of the servers (no quorum)";
    if (now >= unheard_until_) unheard_since_ = began;
    unheard_until_ = now + options_.patience;
  }
  if (is_only_voter_) why = "this server's disk is slow or failing" + (trouble_.empty() ? "" : ": " + trouble_);
  if (may_be_written(fate)) return {Reason::kTimeout, why + "; the outcome of the write is unknown"};
  return {Reason::kServiceUnavailable, fate.writes ? why + "; nothing was written" : why};
}

void Requests::answered(const Message& answer) {
  std::lock_guard lock(mutex_);
  unheard_until_ = {};
  const auto found = open_.find(answer.ticket.number);
  if (answer.ticket.origin != origin_ || found == open_.end()) return;
  Fate& fate = found->second->fate;
  if (answer.position.term != fate.sent_in || fate.answer) return;
  fate.answer = {answer.position, answer.revision};
  if (!answer.error.message.empty()) fate.answer->result = answer.error;
  found->second->changed.notify_one();
}

std::shared_ptr<const void> Requests::comes_by(const Ticket& ticket, const store::Decided& step, uint64_t index) {
  if (ticket.origin != origin_) return nullptr;
  std::lock_guard lock(mutex_);
  const auto found = open_.find(ticket.number);
  if (found == open_.end()) return nullptr;
  Request& request = *found->second;
  request.fate.applied_as = step.revision;
  request.fate.applied_by = step.transaction.is_volatile ? 0 : index;
  return request.transaction.context;
}

void Requests::doubt(bool entries) {
  std::lock_guard lock(mutex_);
  for (auto& [number, request] : open_)
    if (request->fate.sent_in != 0 && (entries || request->transaction.is_volatile)) request->fate.doubtful = true;
}

void Requests::set_progress(const Progress& progress) {
  std::lock_guard lock(mutex_);
  const bool for_all = progress.settled != progress_.settled || progress.stale != progress_.stale;
  progress_ = progress;
  for (auto& [number, request] : open_)
    if (for_all || verdict_on(request->fate, progress_) != Verdict::kWait) request->changed.notify_one();
}

void Requests::set_leadership(const raft::Leadership& leadership, bool is_only_voter) {
  std::lock_guard lock(mutex_);
  is_only_voter_ = is_only_voter;
  if (leadership == leadership_) return;
  leadership_ = leadership;
  unheard_until_ = {};
  note_touch();
}

void Requests::set_trouble(std::string why) {
  std::lock_guard lock(mutex_);
  if (why == trouble_) return;
  trouble_ = std::move(why);
  note_touch();
}

void Requests::note_touch() {
  if (leadership_.leader != 0 && trouble_.empty()) lost_since_.reset();
  else if (!lost_since_) lost_since_ = SystemClock().mono();
  for (auto& [number, request] : open_) request->changed.notify_one();
}

Progress Requests::progress() const {
  std::lock_guard lock(mutex_);
  return progress_;
}

std::optional<MonoTime> Requests::out_of_touch_since() const {
  std::lock_guard lock(mutex_);
  if (!lost_since_ && SystemClock().mono() < unheard_until_) return unheard_since_;
  return lost_since_;
}

}  // namespace skerry::replica

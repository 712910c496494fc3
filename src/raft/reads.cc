#include "raft/reads.h"

#include <algorithm>

#include "base/random.h"

namespace skerry::raft {

Reads::Reads(Consensus& consensus, uint64_t patience_ms, std::vector<std::function<void()>>& later)
    : consensus_(consensus), patience_ms_(patience_ms), later_(later), round_(SystemRandom().next() >> 4) {}

void Reads::ask(uint64_t now, uint64_t term, Node::Confirmed done) {
  Waiter waiter{round_ + 1, term, now + patience_ms_, std::move(done), 0, 0};
  if (term != 0 && (term != consensus_.term() || !consensus_.is_leader()))
    return fail(waiter, "this server does not lead");
  waiters_.push_back(std::move(waiter));
}

void Reads::receive(uint64_t now, MemberId from, const Message& message) {
  using Type = Message::Type;
  constexpr size_t kMaxWaiters = 65'536;
  if (message.type == Type::kProbe && message.term >= consensus_.term()) {
    Message answer;
    answer.type = Type::kProbeResult;
    answer.term = message.term;
    answer.round = message.round;
    consensus_.post(from, std::move(answer));
  } else if (message.type == Type::kRead && consensus_.is_leader() && waiters_.size() < kMaxWaiters) {
    waiters_.push_back({round_ + 1, consensus_.term(), now + patience_ms_, nullptr, from, message.round});
  } else if (message.round > round_) {
    return;
  } else if (message.type == Type::kProbeResult && message.term == term_ && consensus_.followers().contains(from)) {
    confirmed_[from] = std::max(confirmed_[from], message.round);
  } else if (message.type == Type::kReadResult && !consensus_.is_leader()) {
    serve(message.round, message.index);
  }
}

// The last that a majority of the voters has answered.
uint64_t Reads::confirmed_round() const {
  uint64_t rounds[kMaxMembers];
  size_t voters = 0;
  for (const Member& member : consensus_.log().members()) {
    if (member.kind == Kind::kLearner) continue;
    const auto found = confirmed_.find(member.id);
    const bool at_once =
        member.id == consensus_.id() || (member.kind == Kind::kWitness && consensus_.stand_in().confirms(term_));
    rounds[voters++] = at_once ? round_ : found == confirmed_.end() ? 0 : found->second;
  }
  uint64_t best = 0;
  for (size_t i = 0; i < voters; ++i)
    if (static_cast<size_t>(std::count_if(rounds, rounds + voters, [&](uint64_t r) { return r >= rounds[i]; })) >
        voters / 2)
      best = std::max(best, rounds[i]);
  return best;
}

void Reads::advance(uint64_t now) {
  if (term_ != consensus_.term() || leader_ != consensus_.leader()) {
    term_ = consensus_.term();
    leader_ = consensus_.leader();
    confirmed_.clear();
    again_at_ = 0;
    for (Waiter& waiter : std::exchange(waiters_, {})) {
      if (waiter.term == 0 || (waiter.term == term_ && consensus_.is_leader())) waiters_.push_back(std::move(waiter));
      else fail(waiter, "this server does not lead any more");
    }
  }
  const std::string& stale = consensus_.stand_in().stale();
  for (; !waiters_.empty() && waiters_.front().due <= now; waiters_.pop_front())
    fail(waiters_.front(), leader_         ? "no majority of the servers answers"
                           : stale.empty() ? "no majority of the servers has a leader"
                                           : stale);
  if (waiters_.empty()) again_at_ = 0;

  for (int pass = 0; pass < 2 && !waiters_.empty(); ++pass) {
    if (consensus_.knows_commit()) serve(confirmed_round(), consensus_.committed());
    if (!waiters_.empty() && now >= again_at_) begin_round(now);
  }
}

void Reads::begin_round(uint64_t now) {
  again_at_ = now + 2 * consensus_.settings().heartbeat_ms;
  Message message;
  message.term = term_;
  message.round = ++round_;
  message.type = consensus_.is_leader() ? Message::Type::kProbe : Message::Type::kRead;
  if (!consensus_.is_leader()) {
    if (leader_) consensus_.post(leader_, message);
    return;
  }
  for (const Member& member : consensus_.log().members())
    if (member.kind != Kind::kLearner && member.id != consensus_.id()) consensus_.post(member.id, message);
}

void Reads::serve(uint64_t round, uint64_t index) {
  if (round == round_) again_at_ = 0;
  for (; !waiters_.empty() && waiters_.front().round <= round; waiters_.pop_front()) {
    Waiter& waiter = waiters_.front();
    if (waiter.done) {
      later_.push_back([done = std::move(waiter.done), index] { done(index); });
      continue;
    }
    Message answer;
    answer.type = Message::Type::kReadResult;
    answer.round = waiter.its_round;
    answer.index = index;
    consensus_.post(waiter.follower, std::move(answer));
  }
}

uint64_t Reads::due() const { return waiters_.empty() ? kNever : std::min(again_at_, waiters_.front().due); }

void Reads::fail(Waiter& waiter, std::string_view why) {
  if (waiter.done)
    later_.push_back(
        [done = std::move(waiter.done), why = std::string(why)] { done(Error(Reason::kServiceUnavailable, why)); });
}

void Reads::fail_all() {
  for (; !waiters_.empty(); waiters_.pop_front()) fail(waiters_.front(), "this server is stopping");
}

}  // namespace skerry::raft

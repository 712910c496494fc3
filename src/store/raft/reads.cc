#include "store/raft/reads.h"

#include <algorithm>

#include "lib/base/random.h"

namespace skerry::raft {

Reads::Reads(Consensus& consensus, uint64_t patience_ms, std::vector<std::function<void()>>& later)
    : consensus_(consensus), patience_ms_(patience_ms), later_(later), round_(SystemRandom().next() >> 4) {}

void Reads::ask(uint64_t now, uint64_t term, Node::Confirmed done) {
  if (term_ == 0 || term != term_) return fail(std::move(done), "this server is not the leader");
  waiters_.push_back({round_ + 1, now + patience_ms_, std::move(done)});
}

void Reads::receive(MemberId from, const Message& message) {
  if (message.type == Message::Type::kProbe) {
    if (message.term < consensus_.term()) return;
    Message answer;
    answer.type = Message::Type::kProbeResult;
    answer.term = message.term;
    answer.round = message.round;
    consensus_.post(from, std::move(answer));
  } else if (message.type == Message::Type::kProbeResult && message.term == term_ && message.round <= round_ &&
             consensus_.followers().contains(from)) {
    confirmed_[from] = std::max(confirmed_[from], message.round);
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
  if (const uint64_t term = consensus_.is_leader() ? consensus_.term() : 0; term != term_) {
    term_ = term;
    confirmed_.clear();
    fail_all("this server is no longer the leader");
  }
  for (; !waiters_.empty() && waiters_.front().due <= now; waiters_.pop_front())
    fail(std::move(waiters_.front().done), "a majority of the servers is unreachable");
  if (waiters_.empty()) again_at_ = 0;

  // Twice, for a leader that is a majority by itself.
  for (int pass = 0; pass < 2 && !waiters_.empty(); ++pass) {
    if (consensus_.knows_commit()) serve(confirmed_round(), consensus_.committed());
    if (!waiters_.empty() && now >= again_at_) begin_round(now);
  }
}

void Reads::begin_round(uint64_t now) {
  again_at_ = now + 2 * consensus_.settings().heartbeat_ms;
  Message message;
  message.type = Message::Type::kProbe;
  message.term = term_;
  message.round = ++round_;
  for (const Member& member : consensus_.log().members())
    if (member.kind != Kind::kLearner && member.id != consensus_.id()) consensus_.post(member.id, message);
}

void Reads::serve(uint64_t round, uint64_t index) {
  if (round == round_) again_at_ = 0;
  for (; !waiters_.empty() && waiters_.front().round <= round; waiters_.pop_front())
    later_.push_back([done = std::move(waiters_.front().done), index] { done(index); });
}

uint64_t Reads::due() const { return waiters_.empty() ? kNever : std::min(again_at_, waiters_.front().due); }

void Reads::fail(Node::Confirmed done, const char* why) {
  later_.push_back([done = std::move(done), why] { done(Error(Reason::kServiceUnavailable, why)); });
}

void Reads::fail_all(const char* why) {
  for (; !waiters_.empty(); waiters_.pop_front()) fail(std::move(waiters_.front().done), why);
}

}  // namespace skerry::raft

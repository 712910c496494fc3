// Reads: read indexes, in rounds. Whoever asks waits for a round that begins afterwards. A leader's round is a probe to
// the voters, a follower's a question to the leader. One is under way at a time, and is begun anew if it takes long.
//
// Under Node's lock.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string_view>
#include <vector>

#include "raft/consensus.h"
#include "raft/node.h"

namespace skerry::raft {

class Reads {
 public:
  // Callbacks go into `later`.
  Reads(Consensus& consensus, uint64_t patience_ms, std::vector<std::function<void()>>& later);

  // `term`: only as the leader of that; 0: anyhow.
  void ask(uint64_t now, uint64_t term, Node::Confirmed done);
  void receive(uint64_t now, MemberId from, const Message& message);  // kProbe to kReadResult
  // After anything has happened, and when it is due.
  void advance(uint64_t now);
  uint64_t due() const;
  void fail_all();

 private:
  struct Waiter {
    uint64_t round = 0, term = 0, due = 0;
    Node::Confirmed done;  // null: a follower waits
    MemberId follower = 0;
    uint64_t its_round = 0;
  };
  uint64_t confirmed_round() const;
  void begin_round(uint64_t now);
  void serve(uint64_t round, uint64_t index);
  void fail(Waiter& waiter, std::string_view why);

  Consensus& consensus_;
  const uint64_t patience_ms_;
  std::vector<std::function<void()>>& later_;
  std::deque<Waiter> waiters_;  // in the order of their rounds
  uint64_t round_;              // the last one begun. From a random number on: answers may be to an earlier process
  uint64_t again_at_ = 0;       // 0: none is under way
  uint64_t term_ = 0;
  MemberId leader_ = 0;
  std::map<MemberId, uint64_t> confirmed_;  // the last round that each has answered in this term
};

}  // namespace skerry::raft

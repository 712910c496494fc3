// Reads: a leader makes sure that it still is one, in rounds of probes to the voters. Whoever asks waits for a round
// that begins afterwards. One is under way at a time, and is begun anew if it takes long.
//
// Under Node's lock.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "store/raft/consensus.h"
#include "store/raft/node.h"

namespace skerry::raft {

class Reads {
 public:
  // Callbacks go into `later`.
  Reads(Consensus& consensus, uint64_t patience_ms, std::vector<std::function<void()>>& later);

  void ask(uint64_t now, uint64_t term, Node::Confirmed done);
  void receive(MemberId from, const Message& message);  // kProbe, kProbeResult
  // After anything has happened, and when it is due.
  void advance(uint64_t now);
  uint64_t due() const;
  void fail_all(const char* why);

 private:
  struct Waiter {
    uint64_t round = 0, due = 0;
    Node::Confirmed done;
  };
  uint64_t confirmed_round() const;
  void begin_round(uint64_t now);
  void serve(uint64_t round, uint64_t index);
  void fail(Node::Confirmed done, const char* why);

  Consensus& consensus_;
  const uint64_t patience_ms_;
  std::vector<std::function<void()>>& later_;
  std::deque<Waiter> waiters_;  // in the order of their rounds
  uint64_t round_;              // the last one begun. From a random number on: answers may be to an earlier process
  uint64_t again_at_ = 0;       // 0: none is under way
  uint64_t term_ = 0;           // in which it leads; 0: it does not
  std::map<MemberId, uint64_t> confirmed_;  // the last round that each has answered in this term
};

}  // namespace skerry::raft

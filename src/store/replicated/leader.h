// Leader: what a member does while it leads. It decides on writes against its copy and what is under way, proposes
// them in batches without waiting for those before, and sends heartbeats to all members' memory.
//
// No answer leaves before a majority has confirmed that it still leads. Writes that became entries need none: their
// origins see them come by.
//
// A term begins with a takeover: a flush of the heartbeats that it has, or others tell it of. That is what all members
// have from then on.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "lib/base/thread.h"
#include "store/replicated/applier.h"

namespace skerry::replica {

class Leader {
 public:
  struct Parts {
    const Options& options;
    uint64_t origin;
    store::Copy& copy;
    raft::Node& node;
    Requests& requests;
    Applier& applier;
    Requests::Send send;                          // to any member, also this one
    std::function<void(const Message&)> to_rest;  // all others that have a copy
  };
  explicit Leader(Parts parts) : parts_(std::move(parts)) {}

  // By any thread; does not wait. True: work() has something to do.
  bool receive(raft::MemberId from, Message message);
  // By one thread. Says when it wants to be called again.
  MonoTime work();

 private:
  struct Mail {
    raft::MemberId from = 0;
    Message message;
  };
  // The writes of one origin that it may still ask about. No answer: not decided yet.
  struct Taken {
    uint64_t floor = 0;
    std::map<uint64_t, std::optional<Fate::Answer>> tickets;
  };
  struct UnderWay {
    Position to;
    std::vector<store::Decided> steps;
  };
  // All that is forgotten with a term.
  struct Term {
    uint64_t number = 0;
    bool begun = false;  // the takeover is proposed
    MonoTime gather_until = {};
    size_t to_gather = 0;
    std::set<raft::MemberId> gathered = {};

    Position decided = {}, flushed = {};
    store::Ahead ahead = {};
    std::deque<UnderWay> under_way = {};
    std::deque<Mail> waiting = {};
    std::map<uint64_t, Taken> taken = {};
    std::optional<MonoTime> failing_since = {};
    MonoTime retry_at = {}, flush_at = {}, tick_at = {};
    std::vector<Mail> wait_for_flush = {};
  };

  void gather(MonoTime now);
  void sort(Mail mail);
  void take_write(Mail mail);
  bool is_quiet();
  Status flush(Kind kind, MonoTime now);
  void flush_when_quiet(MonoTime now);
  void decide_batch(MonoTime now);
  bool leaves_to_another(const Error& refusal, MonoTime now);
  void send_beat(const Mail& mail, store::Decided step);
  void take_back(std::vector<Mail> mails, const Error& error, MonoTime now);
  void settle(const Mail& mail, Result<int64_t> result, bool answers);
  void answer(const Mail& mail, const Fate::Answer& outcome, bool is_read = false);
  void serve(const Position& position);

  const Parts parts_;
  Term term_;  // this and the next are work()'s
  MonoTime step_aside_at_;

  Mutex mutex_;  // guards all below
  std::vector<Mail> inbox_;
  Position serving_;  // the last heartbeat that anybody may have seen; no term before the takeover
};

}  // namespace skerry::replica

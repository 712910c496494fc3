// Requests: this member's callers, who wait for the leader, whichever member that is, and then for this member to have
// come as far as the answer says. Each caller's own thread sends, and sends again. Thread-safe.
//
// A write is meant for the leader of one term, which takes each ticket once. When a later leader's first entry has been
// applied and the write was not among the entries before, it never will be: then it goes to that one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "lib/base/thread.h"
#include "store/replicated/message.h"
#include "store/replicated/replicated_store.h"

namespace skerry::replica {

// How far this member has come.
struct Progress {
  Position at = {};
  uint64_t settled = 0;  // all that is ever applied of terms before this one has been
  bool stale = false;    // the listener has not been told all of it
  bool missing = false;  // there were heartbeats that it has not got
};

// What is known of a request since it was last sent to a new leader.
struct Fate {
  bool writes = false;
  uint64_t sent_in = 0;  // term
  struct Answer {
    Position position;
    Result<int64_t> result;
  };
  std::optional<Answer> answer = {};
  int64_t applied_as = 0;   // revision, if it came by here ...
  uint64_t applied_by = 0;  // ... up to this index; 0: as a heartbeat
  bool doubtful = false;    // it may have come by unseen, or been dropped again
};

enum class Verdict { kWait, kAnswered, kApplied, kSendAnew, kUnknown };
// Pure.
Verdict verdict_on(const Fate& fate, const Progress& progress);

class Requests {
 public:
  using Send = std::function<void(raft::MemberId to, Message message)>;
  Requests(const Options& options, uint64_t origin, Send send);

  // Blocks. `transaction`: for kCommit. `at_most`: less patience than usual.
  Result<int64_t> run(Kind kind, store::Transaction transaction = {}, milliseconds at_most = std::chrono::hours(1));

  void answered(const Message& answer);
  // A step is about to be told to the listener. If it was asked for here: its context.
  std::shared_ptr<const void> comes_by(const Ticket& ticket, const store::Decided& step, uint64_t index);
  // Heartbeats were missed or dropped; or, with `entries`, anything.
  void doubt(bool entries);

  void set_progress(const Progress& progress);
  void set_leadership(const raft::Leadership& leadership, bool is_only_voter);
  void set_trouble(std::string why);  // nothing can be applied; empty: it can

  Progress progress() const;
  std::optional<MonoTime> out_of_touch_since() const;

 private:
  struct Request {
    store::Transaction transaction;
    Fate fate;
    ConditionVariable changed;
  };

  Result<int64_t> see_through(std::unique_lock<Mutex>& lock, Kind kind, uint64_t number, Request& request,
                              milliseconds at_most);
  bool can_send(const Fate& fate) const;
  MonoTime limit_of(const Fate& fate, MonoTime began, MonoTime now) const;
  Error give_up(const Fate& fate, MonoTime began, MonoTime now);
  void note_touch();

  const Options& options_;
  const uint64_t origin_;
  const Send send_;

  mutable Mutex mutex_;  // guards all below
  std::map<uint64_t, Request*> open_;
  uint64_t last_number_ = 0;
  Progress progress_;
  raft::Leadership leadership_;
  bool is_only_voter_ = false;
  std::string trouble_;
  std::optional<MonoTime> lost_since_;  // without a leader, or in trouble
  // A leader is heard of and does not answer: since when, and until when that is believed without another try.
  MonoTime unheard_since_, unheard_until_;
};

}  // namespace skerry::replica

// StandIn: speaks for the witness on this server. To the library the witness is a voter like any other; what it is
// sent ends here, and what it seems to say comes from here.
//
// Not thread-safe: the Node calls it under its lock, and nothing in it waits. Without a witness it has no thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "store/raft/member.h"
#include "store/raft/transport.h"
#include "store/raft/witness/errands.h"
#include "store/raft/witness/pace.h"
#include "store/raft/witness/report.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

class StandIn {
 public:
  struct Options {
    uint64_t cluster = 0;
    MemberId self = 0;
    milliseconds patience{350};  // see Pace
    milliseconds look_every{5000};
  };
  // `wake`: by another thread, when advance() has news.
  StandIn(Options options, Transport& transport, std::function<void()> wake);
  // The last call, without the lock: waits for `wake`.
  void close();

  // The latest members in the log, committed or not: after each change, before anything else.
  void follow(const Members& members);
  const Member* witness() const;  // null: there is none

  // Asks the same witness at `address`, until the log gives it another.
  void redirect(MemberId id, const std::string& address);

  // The library's question, once `term` is on this server's disk (unless `pre`).
  void ask_for_vote(bool pre, uint64_t term, uint64_t last_term);

  struct Sight {
    MonoTime now;
    uint64_t term = 0;
    bool leads = false;
    bool has_leader = false;
    bool members_committed = false;
    Progress progress;  // if it leads
  };
  struct Vote {
    bool pre = false;
    uint64_t term = 0;
    bool granted = false;
  };
  struct Words {
    std::optional<Vote> vote;
    // To a leader:
    uint64_t later_term = 0;   // not 0: the witness has voted in it
    bool present = false;      // it answers heartbeats, which keeps the leader from stepping down and no more
    uint64_t match = 0;        // not 0: it counts as having the log up to here
    bool end_subterm = false;  // the servers suffice again: append the members with in_next_subterm(witness)
  };
  // After each step of the library while there is a witness. The words hold until the next step.
  Words advance(const Sight& sight);

  // Whether it says, to the leader of `term`, that there is no later one.
  bool confirms(uint64_t term) const;
  bool can_be_counted_on(uint64_t term) const;  // it does so, or answered when it was last asked

  // What another server has said on Channel::kWitness.
  void hear(MemberId from, std::string_view message, MonoTime now);
  Report report(MonoTime now, MemberId leader) const;

 private:
  struct Lead {
    uint64_t term;
    Pace pace;
    Era asked{}, granted{};  // who has asked may have been granted without hearing of it
    MonoTime asked_at{};
    bool alone = false;  // until the others have the end of the subterm
  };
  struct Told {
    std::string trouble;
    bool alone = false;
    MonoTime at;
  };
  Request request(Ask ask, uint64_t term, uint64_t last_term) const;
  void take_answer(const Errands::Done& done, const Sight& sight, Words& words);
  void lead(const Sight& sight, Words& words);
  void tell_others(MonoTime now);
  std::string name_of(MemberId id) const;

  const Options options_;
  Transport& transport_;
  const std::function<void()> wake_;
  Members members_;
  std::optional<Lead> lead_;
  std::string stale_;
  std::map<MemberId, Told> told_;                  // by each server, this one too
  std::shared_ptr<Guarded<std::string>> address_;  // shared with errands_
  std::unique_ptr<Errands> errands_;
  std::vector<std::unique_ptr<Errands>> retired_;  // of earlier witnesses; to end one may take a while
};

}  // namespace skerry::raft::witness

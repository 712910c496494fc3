// Consensus: the library, fed with messages and time, and what it decides carried into the log and to the transport.
//
// No thread, no lock, no disk: Node calls it under its lock and writes what the log wants written. Times are in
// milliseconds, and never go back.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/result.h"
#include "store/raft/changes.h"
#include "store/raft/divergence.h"
#include "store/raft/library.h"
#include "store/raft/log.h"
#include "store/raft/message.h"
#include "store/raft/transport.h"
#include "store/raft/witness/stand_in.h"

namespace skerry::raft {

inline constexpr uint64_t kNever = UINT64_MAX;

class Consensus {
 public:
  struct Settings {
    uint64_t heartbeat_ms = 0, election_ms = 0;
    std::string address;
  };

  // What a leader knows of another member, in this term.
  struct Follower {
    std::optional<uint64_t> heard;
    std::optional<uint64_t> denies_since;  // that it has entries which it has acknowledged
    bool unfit = false;
    bool needs_snapshot = false;  // until somebody has seen to it
    uint64_t sent_at = 0, told_commit = 0, next_large_probe = 0;
    uint64_t wanted = 0;  // the first of entries that have to be read from the disk for it; 0: none
    uint64_t fetched_first = 0;
    std::vector<LogEntry> fetched;
  };

  // `wake`: by another thread, when heed_witness() has something to do.
  Consensus(Settings settings, Log entries, Transport& transport, std::function<void()> wake);
  Consensus(const Consensus&) = delete;
  ~Consensus();
  void start(uint64_t now);

  MemberId id() const { return log_.head().id; }
  const Settings& settings() const { return settings_; }
  Log& log() { return log_; }
  const Log& log() const { return log_; }
  uint64_t term() const { return log_.head().term; }
  MemberId leader() const { return view_.leader; }
  bool is_leader() const { return view_.role == LIBRAFT_LEADER; }
  uint64_t committed() const { return committed_; }
  uint64_t term_start() const { return term_start_; }  // a leader's first entry
  bool knows_commit() const { return is_leader() && committed_ >= term_start_; }
  bool removed() const { return removed_; }
  bool diverged() const { return diverged_; }
  void set_diverged() { diverged_ = true; }
  // The first entry that the leader wants to replace, or 0. It stays until allow_discard() has named the log's end.
  uint64_t pending_discard() const { return pending_discard_; }
  void allow_discard(EntryId last) {
    discardable_ = last;
    pending_discard_ = 0;
  }
  void set_applied_at_start(EntryId applied) { applied_at_start_ = applied; }
  uint64_t match(MemberId member) const;
  std::optional<uint64_t> heard_from(MemberId member) const;
  std::map<MemberId, Follower>& followers() { return followers_; }
  bool answers(MemberId member, uint64_t now) const;  // lately; for a leader

  // Whether it is meant for this member. Learns where the sender is.
  bool admit(MemberId from, const Message& message);
  // Of the types up to kStandNow, and kRemoved.
  void receive(uint64_t now, MemberId from, Message message);
  // At once: for what promises nothing that a crash could take back.
  void post(MemberId to, Message message);

  uint64_t due() const;
  void tick(uint64_t now);
  void written(uint64_t now, const LogBatch& batch, const std::vector<LogPlace>& places);
  void fetched(uint64_t now, MemberId member, uint64_t first, std::vector<LogEntry> entries);
  void cut(uint64_t now, uint64_t index);
  // The state machine stands at `index` by a snapshot.
  void installed(uint64_t now, uint64_t index, uint64_t term, Members members);

  // For a leader.
  bool takes_entries() const { return is_leader() && !view_.transferee && !yields_until_; }
  void submit(uint64_t now, std::vector<LogEntry> entries);
  // Does what can be done for it now. True: it is done and committed. False: to be asked again.
  Result<bool> change(uint64_t now, ChangeOp op, const Member& subject);
  // Hands over if another voter is fit, and has all within an election's time-out. False: none is fit.
  bool yield(uint64_t now);

  // After anything has happened (consensus_witness.cc).
  void heed_witness(uint64_t now);
  witness::StandIn& stand_in() { return stand_in_; }
  const witness::StandIn& stand_in() const { return stand_in_; }

  // An unfit member yields, and stands only when nobody else has for a while; one that leaves, never.
  void set_unfit(bool unfit) { unfit_ = unfit; }
  void leave() { leaves_ = true; }
  // It takes no more entries from the leader for now.
  void set_full(bool full) { full_ = full; }

 private:
  struct Address {
    MemberId id = 0;
    std::string address;
    bool sure = false;
  };

  void open_library(uint64_t now);
  void step_with(uint64_t now, MemberId from, const Message& message);
  void absorb(uint64_t now, const std::vector<LogEntry>& entries = {}, uint64_t first = 0, bool quiet = false);
  void role_changed(uint64_t now);
  void members_changed();
  void tell_transport();
  void remember_address(Address address);
  void forget_strangers(uint64_t now);
  uint64_t role_due() const;
  void send_from_library(uint64_t now, const libraft_message& sent);
  bool probes_with_entries(uint64_t now, MemberId to, uint64_t index) const;
  bool fill_append(uint64_t now, MemberId to, uint64_t count, Message& message);
  void send_when_durable(MemberId to, Message message);
  void receive_append(uint64_t now, MemberId from, Message message);
  void check_for_lost_entries(uint64_t now, MemberId from, const Message& result);
  void receive_vote(uint64_t now, MemberId from, const Message& message);
  void tell_commit();
  void tell_removed(MemberId member);
  void lead(uint64_t now);
  void follow(uint64_t now);
  bool can_change() const { return takes_entries() && knows_commit() && log_.members_index() <= committed_; }
  bool is_fit(MemberId member, uint64_t now) const;
  bool caught_up(MemberId member, uint64_t now) const;
  bool could_lead(const Member& member, uint64_t now) const;
  void go_on_yielding(uint64_t now);
  bool is_witness(MemberId member) const;
  void post_to_witness(const Message& message);
  witness::Progress progress_of_servers() const;

  const Settings settings_;
  Log log_;
  Transport& transport_;
  witness::StandIn stand_in_;
  bool witness_owes_answer_ = false;
  libraft* raft_ = nullptr;
  libraft_view view_{};
  uint64_t committed_ = 0;
  Members members_;                                 // as the library and the transport know them
  std::vector<Address> addresses_;                  // that senders have told, and of former members; the latest last
  uint64_t strangers_until_ = kNever;               // 0: the next tick says
  std::vector<std::pair<MemberId, Message>> held_;  // until the log has stored what they promise
  bool unfit_ = false, leaves_ = false, full_ = false, removed_ = false;
  EntryId applied_at_start_, discardable_;
  uint64_t pending_discard_ = 0;
  bool diverged_ = false;      // From then on it neither sends nor receives.
  bool contradicted_ = false;  // said once

  // As a leader.
  std::map<MemberId, Follower> followers_;
  uint64_t term_start_ = 0, leads_since_ = 0, next_beat_ = 0;
  uint64_t committed_at_beat_ = 0;
  uint64_t yields_until_ = 0, next_yield_ = 0;
  MemberId being_removed_ = 0;

  // Otherwise.
  std::optional<uint64_t> heard_leader_;
  uint64_t answered_at_ = 0;
  uint64_t quiet_until_ = 0;     // does not stand before
  uint64_t lost_elections_ = 0;  // in a row
};

}  // namespace skerry::raft

// Transfers: snapshots on their way to a member that needs what the leader's log no longer has. One is made when it is
// needed, lies in a file without a name, and goes in chunks, of which few are unanswered at any time.
//
// Under Node's lock, which work() gives up while it waits for the disk.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "lib/os/fd.h"
#include "store/raft/consensus.h"
#include "store/raft/node.h"

namespace skerry::raft {

class Transfers {
 public:
  // Runs its argument without the lock.
  using Unlocked = std::function<void(const std::function<void()>&)>;
  struct Arrived {
    std::string path;
    uint64_t index = 0, term = 0;
    Members members;
  };

  Transfers(Consensus& consensus, StateMachine& machine, const std::string& dir, Unlocked unlocked);
  void remove_leftovers() const;  // of an earlier process

  void receive(uint64_t now, MemberId from, Message message);  // kChunk, kChunkResult
  uint64_t due() const;                                        // of work(); 0: at once
  void work(uint64_t now);                                     // one step, by one thread

  std::string trouble() const;  // why a snapshot has just failed to be made; otherwise empty
  // True once after repeated failures: another leader may have room for a snapshot, or an intact copy.
  bool asks_to_yield() { return std::exchange(asks_to_yield_, false); }

  bool sends_to(MemberId member) const;
  uint64_t lowest_index() const;  // behind which the log is still needed; kNever

  // A whole snapshot waits to be installed; null if none does. It stays until installed().
  const Arrived* arrived() const { return in_ && in_->whole ? &in_->snapshot : nullptr; }
  void installed(const Status& outcome);

 private:
  struct Outgoing {
    std::shared_ptr<os::Fd> file;  // null: none is under way
    Message chunk;                 // what all its chunks have in common
    uint64_t sent = 0, answered = 0;
    uint64_t asked = 0;  // what had been sent when the member was asked how much it has
    uint64_t heard = 0;
    uint64_t took = 0;  // to make it
    uint64_t due = 0;   // of sending again; without a file: none is made before
    bool ended = false, failed = false;
    std::string trouble;
  };
  struct Incoming {
    MemberId from = 0;
    uint64_t round = 0, size = 0, written = 0, heard = 0;
    os::Fd file;
    Arrived snapshot;
    bool whole = false;
  };
  uint64_t due_of(MemberId member, const Outgoing& out) const;
  uint64_t resend_due(uint64_t now, const Outgoing& out) const;
  void make(uint64_t now, MemberId member);
  void send(uint64_t now, MemberId member, Outgoing& out);
  void store(uint64_t now, MemberId from, const Message& chunk);
  void answer(MemberId to, uint64_t round, uint64_t offset, bool done, bool gives_up, bool lacks_no_chunk = false);

  Consensus& consensus_;
  StateMachine& machine_;
  const std::string outgoing_path_, incoming_path_;
  const Unlocked unlocked_;
  std::map<MemberId, Outgoing> out_;  // only work() adds and removes
  std::optional<Incoming> in_;
  std::deque<std::pair<MemberId, Message>> chunks_;
  uint64_t failed_makes_ = 0;  // in a row
  bool asks_to_yield_ = false;
  uint64_t installed_round_ = 0, failed_round_ = 0;
};

}  // namespace skerry::raft

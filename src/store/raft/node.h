// Node: this server's part in a replicated log. What a majority has on disk is committed, and handed to the state
// machine of every member in the same order.
//
// All methods are thread-safe, and none waits for a disk or a peer unless it says so. Callbacks come from any thread,
// possibly before the call returns, with no lock of the Node held: they may call it, and must not block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "store/raft/member.h"
#include "store/raft/transport.h"
#include "store/raft/witness/report.h"

namespace skerry::raft {

inline constexpr size_t kMaxEntryBytes = 32 << 20;

struct Entry {
  uint64_t index = 0;
  uint64_t term = 0;
  Bytes data;  // null: one of Raft's own (a leader's first, a change of members); it only counts as applied
};

struct Leadership {
  uint64_t term = 0;
  MemberId leader = 0;  // 0: none is known
  bool leads = false;   // this member is the leader, and apply() has returned for all entries of earlier terms
  bool operator==(const Leadership&) const = default;
};

// What a leader's entries or snapshot are about to replace. Raft assumes that no acknowledged write is lost that way,
// which is wrong if other members have started from old disk images.
struct Discard {
  std::vector<Entry> unapplied;  // up to the end of the log
  uint64_t first = 0;            // of those that are replaced; 0 with a snapshot
  std::string snapshot;
  uint64_t committed = 0;  // A snapshot must include the entries up to here.
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Committed entries, without a gap; by the thread "raft-apply". After an error nothing of them counts as applied:
  // they come again after a pause, and meanwhile this member does not lead if another can.
  virtual Status apply(std::span<const Entry> entries) = 0;
  // Replaces all state by the file, which another member's save_snapshot() has made at `index`; durable when it
  // returns. By the same thread. The file may be moved away. After an error the state is as before.
  virtual Status install_snapshot(const std::string& path, uint64_t index) = 0;
  // Before anything is replaced, by the same thread. False: the leader lacks committed writes, and is refused.
  // After an error nothing is replaced, and the call is repeated later.
  virtual Result<bool> prepare_discard(const Discard&) { return true; }

  // These two by the thread "raft-files", while apply() goes on.
  // Brings what was applied to the disk, and says up to which index. The log is cut behind that, every few megabytes.
  virtual Result<uint64_t> make_durable() = 0;
  // Writes all state into the new file `path`, and says which index is the last in it.
  virtual Result<uint64_t> save_snapshot(const std::string& path) = 0;

  // Node::leadership() or members() may say something else now. A callback, see above.
  virtual void changed() = 0;
};

// ---- a member's folder, while no Node has it open ----

struct Identity {
  MemberId id = 0;
  uint64_t cluster = 0;  // random; messages of another are ignored. A reset makes a new one.
};
uint64_t new_id();  // for either

// NotFound: the folder is no member's.
Result<Identity> read_identity(const std::string& dir);
// The first member of a new cluster, a voter; `self.id` is from new_id(). The state machine's present state, which has
// to be on disk, is the beginning: whoever joins gets a snapshot first. `applied`: the index that it holds, or 0.
// AlreadyExists if the folder is a member's.
Result<Identity> bootstrap(const std::string& dir, Member self, uint64_t applied = 0);
// A member with an empty log, which waits to hear from the leader of `identity.cluster`. Before or after add_member().
// Its state machine starts with `applied` 0. AlreadyExists likewise.
Status prepare_to_join(const std::string& dir, Identity identity);
// Makes the member the only one of a new cluster, with its id and all that its log holds, committed or not. Of `self`
// the name, address and details are taken.
Result<Identity> reset_to_lone_member(const std::string& dir, Member self);
// Copies the log to the new directory `to`, with each command as `change` returns it. Replaced entries are left out.
Status copy_log(const std::string& dir, const std::string& to,
                const std::function<Result<Bytes>(const Bytes&)>& change);

// ---- the running member ----

struct MemberStatus {
  Member member;
  // The leader knows these of all, a follower of itself and (the contact) of the leader.
  uint64_t match = 0;                        // the last index on its disk
  std::optional<milliseconds> last_contact;  // how long ago
  bool gets_snapshot = false;
};

struct NodeStatus {
  Identity identity;
  Leadership leadership;
  uint64_t first_index = 0, last_index = 0, committed = 0, applied = 0;
  std::vector<MemberStatus> members;
  bool removed = false;   // this member has learned that it is none any more
  bool diverged = false;  // a leader lacks entries that this member knows to be committed; it no longer takes part
  std::string trouble;    // why the log or the state machine cannot be written; empty if they can
  std::vector<std::string> warnings;  // what fails without stopping writes
  uint64_t syncs = 0;                 // of the log, since the start
  uint64_t log_bytes = 0;
  witness::Report witness;
};

class Node {
 public:
  struct Options {
    std::string dir;
    uint64_t applied = 0;  // the last index that the state machine holds
    milliseconds heartbeat{100};
    milliseconds election{500};          // silence after which a follower stands: between this and twice as much
    milliseconds patience{3000};         // of confirm()
    milliseconds stall{3000};            // a leader whose disk takes longer for one write hands over
    uint64_t segment_bytes = 4 << 20;    // of a file of the log
    uint64_t trailing_bytes = 16 << 20;  // kept on disk for a member that lags; beyond it, it gets a snapshot
    // Where this member is reached now, if it knows: the others answer there, also before update_member() has said so.
    std::string address;
    uint64_t applied_term = 0;  // of the entry at `applied`; 0 if unknown
  };

  // Reads the log; nothing is called or sent before start(). InternalError if the log is damaged, or does not fit
  // `applied`. Takes the channels kRaft and kSnapshot, and tells the transport its peers.
  static Result<std::unique_ptr<Node>> open(Options options, Transport& transport, StateMachine& machine);
  // Stops. Callbacks that wait are called with an error.
  virtual ~Node() = default;
  virtual void start() = 0;

  virtual Identity identity() const = 0;
  virtual Leadership leadership() const = 0;
  virtual Members members() const = 0;  // the latest in the log; empty until a joiner has its snapshot
  virtual NodeStatus status() const = 0;

  // Appends entries (none empty) if this member leads in `term`, and says the index of the last. One is committed if
  // apply() brings that index with that term, and never will be once apply() has brought a later term without it.
  // After an error nothing was appended: ServiceUnavailable (does not lead in that term, hands over, disk fails),
  // TooManyRequests (too much waits to be committed), RequestEntityTooLarge.
  virtual Result<uint64_t> propose(uint64_t term, std::vector<Bytes> entries) = 0;

  // Makes sure that this member leads in `term`: no later term had a leader when this was called. `index` is not below
  // any that was committed by then, so whoever has applied it reads nothing stale. One exchange with a majority serves
  // all who wait, and touches no disk. ServiceUnavailable if it does not lead, or after Options::patience.
  using Confirmed = std::function<void(Result<uint64_t> index)>;
  virtual void confirm(uint64_t term, Confirmed done) = 0;
  // Blocks until apply() has returned for `index`. False if it is `due` first, or the Node stops.
  virtual bool wait_applied(uint64_t index, MonoTime due) = 0;

  // Changes of members. On any member: a follower asks the leader. They block until the change is committed, and may be
  // repeated. Timeout: nobody knows yet; ServiceUnavailable: no leader, or it would cost the majority; NotFound;
  // AlreadyExists: another id has that name or address; Invalid.
  virtual Status add_member(Member member, milliseconds timeout) = 0;     // a learner or a witness
  virtual Status promote(MemberId id, milliseconds timeout) = 0;          // waits for it to catch up
  virtual Status remove_member(MemberId id, milliseconds timeout) = 0;    // the leader hands over first
  virtual Status update_member(Member member, milliseconds timeout) = 0;  // its name, address and details

  // This member asks the witness at `address` from now on. It needs no majority, and is not stored.
  virtual void redirect_witness(MemberId id, const std::string& address) = 0;

  // Before a clean stop: gives the lead to the voter that is furthest, and does not stand again. Blocks until another
  // leads, at most `timeout`; not at all if this member does not lead, or nobody else can.
  virtual void hand_over(milliseconds timeout) = 0;
  // Gives the lead to another voter, if one can take it within a moment. This one may be elected again.
  virtual void step_aside() = 0;

  // Blocks until the log's files hold nothing of what was applied before the call. Timeout.
  virtual Status cut_log() = 0;
};

}  // namespace skerry::raft

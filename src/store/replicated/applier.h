// Applier: brings the log's entries and the leader's heartbeats into one order, applies them to this member's copy, and
// tells the listener. Thread-safe.
//
// Each heartbeat and each entry names the heartbeat before it, so a member knows when it lacks one. From then on it
// applies entries alone and tells nobody, until the log brings a flush, which has all volatile values. Then its user
// reads everything anew: a watch expires, and never has a gap.
#pragma once

#include <atomic>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/thread.h"
#include "store/replicated/requests.h"

namespace skerry::replica {

class Applier {
 public:
  Applier(const Options& options, uint64_t origin, store::Copy& copy, Requests& requests);

  // `reload` may be null: then the listener is told what comes, gaps or not.
  Status follow(store::Listener listener, store::Reload reload);
  int64_t revision() const { return told_.load(std::memory_order_acquire); }
  // The last term whose takeover was this member's, in this life.
  uint64_t taken_over() const { return taken_over_; }

  // As those of a raft::StateMachine.
  Status apply(std::span<const raft::Entry> entries);
  Status install(const std::string& snapshot);

  // These two do not wait. True: work() has something to do.
  bool hold(Message beat);
  bool expect(const Position& position);  // the leader has come so far
  // Applies heartbeats whose turn it is, notices those that do not come, has the user read anew. Says when it wants to
  // be called again.
  MonoTime work();
  // For a new leader: another member's heartbeats.
  void adopt(const std::vector<store::Value>& values);

 private:
  // What is applied in one transaction of the copy.
  struct Batch {
    Position to;
    uint64_t settled = 0;
    MonoTime beats_due = {};  // one for all entries that came together: who catches up does not wait for each
    std::vector<store::Decided> steps = {};
    std::vector<Ticket> tickets = {};
  };

  Status take(Batch& batch, const raft::Entry& entry);
  Status take_flush(Batch& batch, const raft::Entry& entry, const Message& flush);
  void take_beats(Batch& batch);
  Status await_beats(Batch& batch, int64_t beat);
  Status write(Batch& batch);
  bool unseal(store::Decided& step) const;
  void tell(int64_t revision, const store::Transaction& transaction);
  void miss();
  void publish();
  Status read_anew(const store::Reload& reload);
  MonoTime watch_for_loss(MonoTime now);

  const Options& options_;
  const uint64_t origin_;
  store::Copy& copy_;
  Requests& requests_;
  std::atomic<int64_t> told_{0};
  std::atomic<uint64_t> taken_over_{0};
  std::atomic<bool> has_work_{false};

  Mutex turn_;  // guards these, and is held while the user is called
  Progress now_;
  store::Listener listener_;
  store::Reload reload_;
  MonoTime reload_at_;
  // For a heartbeat that is late. None after a start or a snapshot: what it lacks then was sent long ago.
  milliseconds patience_{0};
  Position overdue_;  // a heartbeat that ought to be here ...
  MonoTime overdue_since_;

  Mutex held_mutex_;  // guards all below
  ConditionVariable held_changed_;
  std::map<std::pair<uint64_t, int64_t>, Message> held_;  // by term and the heartbeat before
  size_t held_bytes_ = 0;
  Position expected_;
};

}  // namespace skerry::replica

// CommitQueue: group commit without a thread of its own. Callers join the open group, and one of them writes it for
// all. A lone caller therefore never waits for another thread, and a group wakes its members with one notification.
//
// An fsync and the pages that every commit rewrites cost as much CPU time as about five transactions. So while several
// callers write at the same time, a group waits until most of them have joined it, but for `gather` at most.
//
// Thread-safe.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "lib/base/thread.h"
#include "store/store/copy.h"

namespace skerry::store {

// A transaction that waits to be written.
struct Pending : Decided {
  Result<int64_t> result = int64_t{0};
  bool refused = false;  // The error concerns this transaction alone.
};

class CommitQueue {
 public:
  struct Limits {
    size_t waiting = 0;  // transactions in all groups that are not being written yet
    size_t group = 512;
    std::chrono::nanoseconds gather = std::chrono::milliseconds(1);
  };
  // Sets the result of each transaction, and returns whether that took an fsync. Groups are written one at a time and
  // in order of arrival. It must not throw.
  using Write = std::function<bool(std::span<Pending* const> group)>;

  CommitQueue(const Limits& limits, Write write) : limits_(limits), write_(std::move(write)) {}

  // Returns once the group of `pending` has been written. TooManyRequests if too many wait; ServiceUnavailable after
  // close().
  Status submit(Pending& pending);
  // As Store::commit_then(). The first such caller of a group waits for it, and then calls `done` for all of them.
  void submit_then(Transaction transaction, Store::Done done);
  // Refuses further transactions, and returns when all groups are written and nobody waits any more.
  void close();
  size_t waiting() const;

 private:
  struct Unattended : Pending {
    Store::Done done;
  };
  struct Group {
    std::vector<Pending*> members;
    std::vector<std::unique_ptr<Unattended>> unattended;  // the members from submit_then()
    MonoTime due;                                         // From then on it waits for no more members.
    bool written = false;
    ConditionVariable changed;
  };

  Result<std::shared_ptr<Group>> join(Pending& pending) REQUIRES_LOCK(mutex_);
  // The groups to notify. That is done without the lock, so that their members do not wake up to wait for it.
  struct Wakeups {
    std::shared_ptr<Group> written{}, next{};
    void send() const;
  };
  [[nodiscard]] Wakeups wait_until_written(Group& group, MutexLock& lock) REQUIRES_LOCK(mutex_);
  bool can_write(const Group& group, MonoTime now) const REQUIRES_LOCK(mutex_);
  Wakeups write_first(MutexLock& lock) noexcept REQUIRES_LOCK(mutex_);

  const Limits limits_;
  const Write write_;

  mutable Mutex mutex_;  // It also guards the groups.
  std::deque<std::shared_ptr<Group>> groups_ GUARDED_BY(mutex_);
  size_t waiting_ GUARDED_BY(mutex_) = 0;
  size_t callers_ GUARDED_BY(mutex_) = 0;  // in wait_until_written()
  size_t wanted_ GUARDED_BY(mutex_) = 1;   // members that the next group waits for
  bool writing_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
  MonoTime last_written_ GUARDED_BY(mutex_);
  ConditionVariable all_left_;
};

}  // namespace skerry::store

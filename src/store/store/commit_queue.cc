#include "store/store/commit_queue.h"

#include <algorithm>
#include <cassert>

namespace skerry::store {

Status CommitQueue::submit(Pending& pending) {
  MutexLock lock(mutex_);
  const std::shared_ptr<Group> group = TRY(join(pending));
  const Wakeups wakeups = wait_until_written(*group, lock);
  lock.unlock();
  wakeups.send();
  return {};
}

void CommitQueue::submit_then(Transaction transaction, Store::Done done) {
  auto member = std::make_unique<Unattended>();
  member->transaction = std::move(transaction);
  member->done = std::move(done);
  MutexLock lock(mutex_);
  const auto joined = join(*member);
  if (!joined) {
    lock.unlock();
    return member->done(joined.error());
  }
  Group& group = **joined;
  group.unattended.push_back(std::move(member));
  if (group.unattended.size() > 1) {
    const bool is_ready = can_write(group, SystemClock().mono());
    lock.unlock();
    if (is_ready) group.changed.notify_one();
    return;
  }
  const Wakeups wakeups = wait_until_written(group, lock);
  lock.unlock();
  wakeups.send();
  for (std::unique_ptr<Unattended>& written : group.unattended) {
    written->done(std::move(written->result));
    written.reset();
  }
}

// The caller has just joined the group.
CommitQueue::Wakeups CommitQueue::wait_until_written(Group& group, MutexLock& lock) {
  Wakeups wakeups;
  ++callers_;
  const bool keeps_time = group.members.size() == 1;  // One timer is enough for a group.
  while (!group.written) {
    const MonoTime now = SystemClock().mono();
    if (can_write(group, now)) wakeups = write_first(lock);
    else if (keeps_time && now < group.due) group.changed.wait_until(lock.native(), group.due);
    else group.changed.wait(lock.native());
  }
  if (--callers_ == 0 && closed_) all_left_.notify_all();
  return wakeups;
}

Result<std::shared_ptr<CommitQueue::Group>> CommitQueue::join(Pending& pending) {
  if (closed_) return Error(Reason::kServiceUnavailable, "the store is shutting down");
  if (waiting_ >= limits_.waiting) {
    Error error(Reason::kTooManyRequests, "too many writes are waiting for the disk");
    error.retry_after_s = 1;
    return error;
  }
  if (groups_.empty() || groups_.back()->members.size() >= limits_.group) {
    const MonoTime now = SystemClock().mono();
    // After a pause, the callers of the last group are not expected back.
    const bool is_busy = writing_ || now < last_written_ + limits_.gather;
    groups_.push_back(std::make_shared<Group>());
    groups_.back()->due = is_busy ? now + limits_.gather : now;
  }
  groups_.back()->members.push_back(&pending);
  ++waiting_;
  return groups_.back();
}

bool CommitQueue::can_write(const Group& group, MonoTime now) const {
  if (writing_ || groups_.empty() || groups_.front().get() != &group) return false;
  return group.members.size() >= wanted_ || now >= group.due || closed_;
}

// The caller is a member of the first group. The lock is released during the write.
CommitQueue::Wakeups CommitQueue::write_first(MutexLock& lock) noexcept {
  const std::shared_ptr<Group> group = std::move(groups_.front());
  groups_.pop_front();
  assert(!writing_ && !group->written && waiting_ >= group->members.size());
  waiting_ -= group->members.size();
  assert(groups_.empty() == (waiting_ == 0));
  writing_ = true;
  lock.native().unlock();
  const bool synced = write_(group->members);
  lock.native().lock();
  writing_ = false;
  group->written = true;
  last_written_ = SystemClock().mono();
  // So many callers are known to write at the same time. The next group does not wait for the last eighth of them, so
  // that the CPUs have work during its fsync, and so that the number falls again when the load does.
  const size_t writers = group->members.size() + waiting_;
  wanted_ = synced ? std::clamp<size_t>(writers * 7 / 8, 1, limits_.group) : 1;
  const std::shared_ptr<Group> next =
      !groups_.empty() && can_write(*groups_.front(), last_written_) ? groups_.front() : nullptr;
  return {group, next};
}

void CommitQueue::Wakeups::send() const {
  if (next) next->changed.notify_one();
  if (written) written->changed.notify_all();
}

void CommitQueue::close() {
  MutexLock lock(mutex_);
  closed_ = true;
  if (!groups_.empty()) groups_.front()->changed.notify_one();
  while (callers_ > 0) all_left_.wait(lock.native());
  assert(groups_.empty() && !writing_);
}

size_t CommitQueue::waiting() const {
  const MutexLock lock(mutex_);
  return waiting_;
}

}  // namespace skerry::store

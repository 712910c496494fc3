// Executor: a pool of threads and one timer, on which reconciles and other work run.
//
// Work given to it must not sleep or wait for other work of the same pool; it asks for a delay instead. What may have
// to wait for the disk, a server or a program belongs on a pool whose other users can afford that, or says so
// (absence.h). At most `max_threads` run at once, beside those that are away; they start as they are needed and end
// when they had nothing to do for a while. The queue is bounded by what its users enqueue (work queues hold each key
// once), so it has no limit of its own.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/absence.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

namespace skerry {

class Executor : private Workplace {
 public:
  // `name` is that of its threads.
  Executor(size_t max_threads, const Clock& clock, std::string name = "work");
  virtual ~Executor();  // stop()

  // Any thread. Runs soon, or is dropped after stop().
  void post(std::function<void()> work);

  using TimerId = uint64_t;
  TimerId post_after(std::chrono::nanoseconds delay, std::function<void()> work);
  // False if it has been started or cancelled already.
  bool cancel(TimerId id);

  // Finishes running work, drops the rest, joins. Idempotent.
  void stop();

  const Clock& clock() const { return clock_; }

 private:
  struct Worker {
    Thread thread;
    // Shared with whoever notifies it, which is done without the lock so that the worker does not wake up to wait for
    // it.
    std::shared_ptr<ConditionVariable> called = std::make_shared<ConditionVariable>();
    bool idle = false;
  };
  using Workers = std::list<Worker>;
  bool leave() override;
  void come_back() override;
  void start_worker();  // with the lock held
  void run_worker(Workers::iterator self);
  // Has `self` been called before its time was up? With the lock held.
  bool wait_for_work(std::unique_lock<Mutex>& l, Worker& self, milliseconds time);
  void run_timer();

  const Clock& clock_;
  const size_t max_threads_;
  const std::string name_;
  Mutex mutex_;  // guards all below
  std::deque<std::function<void()>> queue_;
  Workers workers_, ended_;    // ended_: to be joined
  size_t away_ = 0;            // of workers_
  std::vector<Worker*> idle_;  // who has rested least comes last and is called first, so that others can end
  ConditionVariable timer_changed_;
  std::map<std::pair<MonoTime, TimerId>, std::function<void()>> timers_;
  std::map<TimerId, MonoTime> timer_due_;
  TimerId next_timer_ = 1;
  bool stopping_ = false;
  Thread timer_thread_;
};

}  // namespace skerry

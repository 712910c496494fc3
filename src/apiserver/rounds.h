// Rounds: how one thread hands events to watchers, to all that have some in one round.
//
// Sending to a watcher costs much the same for one event as for ten: a TLS record, a packet, a woken reader. So after a
// round with many watchers the thread rests, the longer the more they were, and what comes meanwhile goes out together.
// An event on its own, and whatever concerns only a few, never waits.
#pragma once

#include <functional>
#include <vector>

#include "base/executor.h"

namespace skerry::apiserver {

// How long to rest after a round of so many jobs.
std::chrono::microseconds rest_after(size_t jobs);

class Rounds {
 public:
  // `executor` has one thread, and is stopped before this ends.
  explicit Rounds(Executor& executor) : executor_(executor) {}

  // Any thread. Jobs run in order.
  void post(std::function<void()> job);

 private:
  void run();

  Executor& executor_;
  Mutex mutex_;  // guards all below
  std::vector<std::function<void()>> next_;
  bool going_ = false;  // a round runs, or will
};

}  // namespace skerry::apiserver

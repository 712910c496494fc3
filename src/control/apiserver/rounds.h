// Rounds: how one thread hands events to watchers, to all that have some in one round.
//
// Sending to a watcher costs much the same for one event as for ten: a TLS record, a packet, a woken reader. So while
// sends follow each other too closely the thread rests between rounds, and what comes meanwhile goes out together. That
// delays every event of that time, for whichever watcher, by the longest rest at most. The first 160 sends after a
// quiet time bring no rest.
//
// Clients take turns of a few milliseconds, so one with many watches, or costly ones, mostly delays himself.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>

#include "lib/base/executor.h"

namespace skerry::apiserver {

// How long to rest after a round.
class Pace {
 public:
  explicit Pace(milliseconds longest_rest = milliseconds(20)) : longest_rest_(longest_rest) {}
  std::chrono::nanoseconds rest_after(size_t jobs, MonoTime now);

 private:
  milliseconds longest_rest_;
  MonoTime paid_at_{};  // when all jobs so far will have had their time
};

class Rounds {
 public:
  // It uses one thread of `executor` at a time, which is stopped before this ends.
  explicit Rounds(Executor& executor, Pace pace = Pace()) : executor_(executor), pace_(pace) {}

  // Any thread. The jobs of one client run in order.
  void post(const std::string& client, std::function<void()> job);

 private:
  using Job = std::function<void()>;
  using Waiting = std::map<std::string, std::deque<Job>>;

  void take_turn();

  Executor& executor_;
  Mutex mutex_;                          // guards all below
  Waiting waiting_;                      // by client
  std::deque<Waiting::iterator> turns_;  // all of them, but for the one whose turn it is
  size_t jobs_ = 0;                      // that wait
  size_t round_ = 0, left_ = 0;          // a round is as many jobs as waited when it began
  Pace pace_;
  bool going_ = false;  // a turn runs, or will
};

}  // namespace skerry::apiserver

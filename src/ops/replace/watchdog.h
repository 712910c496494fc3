// Watchdog: notices that the thread that constructed it is stuck in an attempt, and so cannot report that itself.
//
// A thread that is blocked in the kernel uses no CPU time. One that polls a blocked process does, so the whole attempt
// has a limit too.
#pragma once

#include <ctime>
#include <functional>
#include <optional>

#include "lib/base/thread.h"

namespace skerry::estate {

class Watchdog {
 public:
  struct Limits {
    milliseconds blocked, attempt;
  };
  // `report` is called repeatedly, on another thread, while an attempt is beyond a limit.
  Watchdog(Limits limits, std::function<void()> report);
  ~Watchdog();

  void begin_attempt();
  void end_attempt();

 private:
  void run();

  const Limits limits_;
  const std::function<void()> report_;
  clockid_t cpu_clock_{};
  Mutex mutex_;
  ConditionVariable changed_;
  std::optional<MonoTime> began_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace skerry::estate

// Upkeep: a thread that sees to what ends by the wall clock, as certificates do, while everything else is timed by the
// monotonic one.
//
// The clock may be set, by hand, or by NTP after a start in 1970. So it is compared every few seconds: ten minutes away
// from the last look, whichever way it has moved, the next one is due.
#pragma once

#include <functional>

#include "lib/base/clock.h"
#include "lib/base/thread.h"

namespace skerry::os {

class Upkeep {
 public:
  // `look`, on the thread: false if something is not as it should be; then the next one comes in half a minute.
  // `wanted`, every few seconds unless the last look has failed: is there another reason for one? Null: never.
  // The clock outlives this. `tick`: what "every few seconds" is.
  Upkeep(const Clock& clock, std::function<bool()> look, std::function<bool()> wanted = nullptr,
         std::chrono::milliseconds tick = std::chrono::seconds(5));
  ~Upkeep();  // waits for a look that has begun

  // Any thread.
  void look_now();

 private:
  void run();

  const Clock& clock_;
  const std::function<bool()> look_, wanted_;
  const std::chrono::milliseconds tick_;
  Mutex mutex_;  // guards all below
  ConditionVariable wake_;
  bool asked_ = false, stopping_ = false;
  Thread thread_;  // last: it uses all above
};

}  // namespace skerry::os

// TimeFloor: the last known time, kept over reboots in a file of a few bytes, and told to lib/base/known_time.h.
//
// It is never before this executable was made. It moves by the time that has passed on the monotonic clock, and by the
// word of somebody who is believed, either way: so it is right again once he is. The machine's own clock does not move
// it. One thread at a time.
#pragma once

#include <string>

#include "lib/base/clock.h"

namespace skerry::identity {

// Pure: can it be that time? A server, too, may wake up in 1970 or in 2099.
bool is_credible(WallTime word, WallTime built);

class TimeFloor {
 public:
  TimeFloor(std::string file, WallTime built);

  // From the cluster's server, after TLS has said that it is that.
  void learn(WallTime word);
  // Of a server, which has nobody to ask: its own clock, if the kernel says that NTP or the like keeps it.
  void learn_if_synchronized(const Clock& clock);
  // Once in a while: writes the file if it is a day off.
  void keep();

 private:
  const std::string file_;
  const WallTime built_;
  WallTime kept_;
};

}  // namespace skerry::identity

// EventExpiry: which Events have outlived their time. All live equally long after their last write, so it is enough to
// remember a revision for each second in which some were written. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>

#include "lib/base/clock.h"

namespace skerry::registry {

class EventExpiry {
 public:
  // An Event was written at `revision`. `due` does not fall from call to call.
  void note(int64_t revision, MonoTime due);
  // Events that were last written at this revision or before have expired, up to a second late; 0: none.
  int64_t expired_revision(MonoTime now);

 private:
  struct Mark {
    MonoTime first_due, due;
    int64_t revision;
  };
  std::deque<Mark> marks_;
  int64_t expired_ = 0;
};

}  // namespace skerry::registry

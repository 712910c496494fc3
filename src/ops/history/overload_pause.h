// OverloadPause: how long the recorder waits, after its queue has overflowed, before it compares all objects. Pure.
//
// Comparing them during a burst would occupy a processor, and end in the next overflow. So it waits for the burst to
// end. Steady writes look like a burst that never ends, so the wait has a limit, which grows with the work it saves.
#pragma once

#include <cstdint>
#include <utility>

#include "lib/base/clock.h"

namespace skerry::history {

class OverloadPause {
 public:
  // A burst has ended when fewer changes than this have come in this time.
  static constexpr int64_t kMostChangesWhenCalm = 500;
  static constexpr seconds kCalmPeriod{5};
  static constexpr seconds kLimit{10};
  static constexpr milliseconds kLimitPerObject{1};

  void set_object_count(int64_t count) { objects_ = count; }

  // `added_objects` is 1 for a creation, -1 for a deletion, and otherwise 0.
  void note_change(MonoTime at, int added_objects) {
    objects_ += added_objects;
    if (++changes_ % kMostChangesWhenCalm == 0 && at - std::exchange(counted_at_, at) < kCalmPeriod)
      busy_until_ = at + kCalmPeriod;
  }

  bool lasts(MonoTime overflowed_at, MonoTime now) const {
    return now < busy_until_ && now < overflowed_at + kLimit + objects_ * kLimitPerObject;
  }

 private:
  int64_t objects_ = 0, changes_ = 0;
  MonoTime counted_at_{}, busy_until_{};
};

}  // namespace skerry::history

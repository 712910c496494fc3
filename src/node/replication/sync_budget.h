// SyncBudget: limits the extra syncs that follow a flush. It allows 16 in a row and then one a second, so a busy volume
// does not pay for them in each flush. Pure.
#pragma once

#include "lib/base/clock.h"

namespace skerry::replication {

class SyncBudget {
 public:
  static constexpr int kBurst = 16;

  bool take() {
    if (left_ == 0) return false;
    --left_;
    return true;
  }

  // Call it several times a second. Returns whether the budget has grown.
  bool refill(MonoTime now) {
    if (left_ == kBurst || now - refilled_at_ < seconds(1)) return false;
    refilled_at_ = now;
    ++left_;
    return true;
  }

 private:
  int left_ = kBurst;
  MonoTime refilled_at_{};
};

}  // namespace skerry::replication

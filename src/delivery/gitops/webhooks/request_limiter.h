// RequestLimiter: a token bucket for each client address. Not thread-safe.
//
// Addresses share a fixed number of buckets, which limits both the memory and the total rate.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "lib/base/clock.h"

namespace skerry::gitops {

class RequestLimiter {
 public:
  static constexpr int kBurst = 60;
  static constexpr seconds kInterval{1};

  bool admit(std::string_view address, MonoTime now) {
    MonoTime& full_at = full_at_[std::hash<std::string_view>()(address) % full_at_.size()];
    if (full_at > now + (kBurst - 1) * kInterval) return false;
    full_at = std::max(full_at, now) + kInterval;
    return true;
  }

 private:
  std::array<MonoTime, 64> full_at_{};
};

}  // namespace skerry::gitops

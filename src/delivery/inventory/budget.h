// TrafficBudget: a token bucket for the bytes of a site's reports. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "lib/base/clock.h"

namespace skerry::inventory {

inline constexpr uint64_t kDefaultBytesPerDay = 5'000'000;

class TrafficBudget {
 public:
  // The frame, TLS and TCP headers of a report, of the hub's answer, and of their acknowledgements.
  static constexpr size_t kOverheadBytes = 400;
  // The bucket holds the allowance of this long.
  static constexpr std::chrono::hours kBurst{6};

  explicit TrafficBudget(uint64_t bytes_per_day) : bytes_per_day_(std::max<uint64_t>(bytes_per_day, 1000)) {}

  // How long the next report has to wait.
  seconds wait(MonoTime now) const {
    return std::max(seconds(0), std::chrono::ceil<seconds>(paid_until_ - now - kBurst));
  }
  void spend(size_t report_bytes, MonoTime now) {
    const uint64_t cost_ms = (uint64_t{report_bytes} + kOverheadBytes) * 86'400'000 / bytes_per_day_;
    paid_until_ = std::max(paid_until_, now) + milliseconds(cost_ms);
  }

 private:
  uint64_t bytes_per_day_;
  MonoTime paid_until_{};
};

}  // namespace skerry::inventory

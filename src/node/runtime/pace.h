// Pace: what all downloads of a process share of the uplink: a limit, the allowance, and their end. Thread-safe.
#pragma once

#include <cstdint>
#include <set>

#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "lib/base/uplink_allowance.h"
#include "lib/http/client.h"

namespace skerry::runtime {

// The Error of a pull that waits for the allowance has `details->kind`, the wait's reason, and `retry_after_s`.
inline bool waits_for_uplink(const Error& error) { return error.is(Reason::kTooManyRequests) && error.details; }

class Pace {
 public:
  // 0: no limit.
  explicit Pace(uint64_t bytes_per_second = 0, UplinkAllowance allowance = {})
      : bytes_per_second_(bytes_per_second), allowance_(std::move(allowance)) {}

  Status may_go_on(bool urgent);
  // These have come: counts them, and waits until it is time for more.
  void took(size_t bytes);
  // False after stop(), at once.
  bool sleep(std::chrono::nanoseconds time);
  // Ends what waits here and in the clients that have entered.
  void stop();
  void enter(http::Client& client);
  void leave(http::Client& client);

 private:
  const uint64_t bytes_per_second_;
  const UplinkAllowance allowance_;
  Mutex mutex_;  // guards all below
  ConditionVariable stopping_;
  bool stopped_ = false;
  MonoTime paid_until_{};
  std::set<http::Client*> clients_;
};

}  // namespace skerry::runtime

// Outlet: one of the places where an audit log goes, behind a queue of its own, so that no request waits for it.
//
// What is more than the queue holds is left out, counted and complained about. One thread hands over what waits; what
// may still arrive is tried again, the same events first.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"

namespace skerry::audit {

struct OutletOptions {
  std::string name;                    // "log", "webhook"
  size_t max_bytes = 8 << 20;          // that wait
  size_t max_batch = 400;              // events handed over at once, ...
  size_t max_batch_bytes = 1 << 20;    // ... or as many as have this together, at least one
  std::chrono::nanoseconds gather{0};  // how long an event may wait for others
};

class Outlet {
 public:
  // Takes encoded events. ServiceUnavailable, Timeout and TooManyRequests: they may be tried again.
  using Sink = std::function<Status(std::span<const Bytes> events)>;

  Outlet(OutletOptions options, Sink sink);
  ~Outlet();  // hands over what waits, unless that fails
  Outlet(const Outlet&) = delete;
  Outlet& operator=(const Outlet&) = delete;

  void take(const Bytes& event);  // any thread; never blocks

  const std::string& name() const { return options_.name; }
  uint64_t taken() const { return taken_; }
  uint64_t lost() const { return lost_; }

 private:
  void run();
  // With the lock held.
  bool is_batch() const;  // enough waits to be handed over
  std::vector<Bytes> next_batch();
  void hand_over(std::span<const Bytes> batch);
  void complain();

  const OutletOptions options_;
  const Sink sink_;
  std::atomic<uint64_t> taken_{0}, lost_{0};
  uint64_t told_ = 0;  // of lost_; the thread's

  Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  std::deque<Bytes> queue_;
  size_t bytes_ = 0;  // with those that are being handed over
  bool stopping_ = false;
  Thread thread_;  // last
};

}  // namespace skerry::audit

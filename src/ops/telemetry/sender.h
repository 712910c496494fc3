// Sender: drains some signals of the queue to one backend, oldest first, on a thread of its own.
//
// Alerts go first, and have an allowance beyond the uplink's limits. The other signals take turns, and each backs off
// by itself.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/base/thread.h"
#include "ops/telemetry/backend.h"
#include "ops/telemetry/queue.h"

namespace skerry::telemetry {

// The functions are thread-safe.
struct UplinkLimits {
  std::function<bool()> may_send = [] { return true; };
  std::function<void(uint64_t bytes)> count = [](uint64_t) {};
  uint64_t alert_bytes_per_day = UINT64_MAX;  // while may_send() is false
};

class Sender {
 public:
  // The queue and the clock outlive it.
  Sender(Queue& queue, std::vector<Signal> signals, std::unique_ptr<Backend> backend, milliseconds interval,
         UplinkLimits limits, const Clock& clock);
  ~Sender();
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  // Sends what is due without waiting for the interval.
  void wake();
  // Why a signal has repeatedly not been delivered. Empty if there is none.
  std::string failure();
  // Why the backend has refused items since the last call. Empty if it has not.
  std::string take_refusal();

 private:
  struct Attempts {
    Backoff backoff{seconds(1), seconds(300)};
    MonoTime due{};
    // So many records go one at a time, so that a refusal costs no others, and a failure few bytes.
    uint64_t single_records = 0;
    int status = 0;
  };

  void run();
  bool is_stopping();
  // False if it had nothing to send, or must not.
  bool send(Signal signal);
  bool may_send(Signal signal);
  void count(Signal signal, const Verdict& verdict);
  void note_failure(Signal signal, const Verdict& verdict);

  Queue& queue_;
  const std::vector<Signal> signals_;
  const std::unique_ptr<Backend> backend_;
  const milliseconds interval_;
  const UplinkLimits limits_;
  const Clock& clock_;

  // Only the thread uses these.
  PerSignal<Attempts> attempts_;
  MonoTime last_response_{}, forgiven_at_{};
  uint64_t alert_bytes_ = 0;  // sent beyond the limits; it shrinks by the allowance

  Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  bool is_woken_ = false, is_stopping_ = false;
  PerSignal<std::string> failures_;
  std::string refusal_;

  Thread thread_;
};

}  // namespace skerry::telemetry

// DiscardTimer decides when to reset a relayed connection that writes to a peer which has gone.
//
// Only a reset tells the writer that its data is discarded, but it also destroys what the peer had sent and the
// writer has not read yet. So the reset waits while that data moves. The kernel shows a slow reader's progress in steps
// of up to 300 kB, so the wait is long, unless much is being discarded.
#pragma once

#include <cstddef>

#include "lib/base/clock.h"

namespace skerry::ingress {

class DiscardTimer {
 public:
  static constexpr seconds kCheckEvery{30}, kLongestStall{300};
  static constexpr size_t kManyBytes = 1 << 20;

  bool is_running() const { return due_ != MonoTime::max(); }
  MonoTime due() const { return due_; }

  // `undelivered` is the number of bytes that still wait for the writer.
  void start(MonoTime now, size_t undelivered) {
    due_ = now + kCheckEvery;
    started_ = now;
    undelivered_ = undelivered;
  }
  void count(size_t discarded) { discarded_ += discarded; }
  void stop() { *this = {}; }

  // Call it when it is due. It stops if data has moved, until more is discarded.
  bool has_expired(MonoTime now, size_t undelivered) {
    const bool has_moved = undelivered != undelivered_;
    const bool is_over = !has_moved && (discarded_ >= kManyBytes || now - started_ >= kLongestStall);
    if (has_moved || is_over) stop();
    else due_ = now + kCheckEvery;
    return is_over;
  }

 private:
  MonoTime due_ = MonoTime::max(), started_{};
  size_t undelivered_ = 0, discarded_ = 0;
};

}  // namespace skerry::ingress

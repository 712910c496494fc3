// Pace: how many bytes of a tunnel may be under way in each direction. Pure.
//
// Heartbeats and watches share the TCP connection, and wait behind whatever has been handed to it. So the tunnel hands
// over only what the link carries in a fraction of a second. The node finds that out by how long its pieces take to be
// answered, which they do behind what is queued in both directions.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "kube/tunnel/frames.h"

namespace skerry::tunnel {

class Pace {
 public:
  static constexpr size_t kLeast = 4 << 10, kFirst = 16 << 10, kMost = kLargestPiece * kMostPieces;

  size_t bytes() const { return bytes_; }

  // A piece has been answered after `took`. `moved`: what it carried, or said to have heard.
  void note(std::chrono::milliseconds took, size_t moved) {
    quickest_ = std::min(quickest_, took);
    const auto queued = took - quickest_;
    if (queued < kLittle) {
      bytes_ = std::min(bytes_ + moved / 2, kMost);
    } else if (queued > kMuch) {
      if (bytes_ == kLeast) quickest_ += queued / 8;  // not our bytes' doing: the way has become longer
      bytes_ = std::max(bytes_ - bytes_ / 4, kLeast);
    }
  }

  // Nothing goes through any more. The link may be another by the next time.
  void rest() { *this = {}; }

 private:
  static constexpr std::chrono::milliseconds kLittle{200}, kMuch{500};
  size_t bytes_ = kFirst;
  std::chrono::milliseconds quickest_ = std::chrono::milliseconds::max();
};

}  // namespace skerry::tunnel

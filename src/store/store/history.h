// History: up to where the log may be forgotten. What was superseded is kept for a while, for watchers that are behind
// and for lists in pages, but it never takes more than all current values and a fixed amount together: whoever
// writes without end costs others a new list, not the disk.
//
// A value; belongs to whoever has the turn to write to the store.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>

#include "lib/base/clock.h"

namespace skerry::store {

class History {
 public:
  struct Bounds {
    // What is older than `keep` is forgotten when that is worth it: when it is so many entries, or so much time went by
    // since it was last done.
    std::chrono::nanoseconds keep{};
    int64_t worth_rows = 0;
    std::chrono::nanoseconds worth_at{};
    int64_t floor_bytes = 0;  // history may take this much, and as much more as all current values
  };
  explicit History(const Bounds& bounds) : bounds_(bounds) {}

  // The log as it was opened, with so many bytes that are superseded.
  void begin(MonoTime now, int64_t revision, int64_t bytes);
  // The log reaches to `revision` now; so many entries came to it, and superseded so many bytes.
  void grow(MonoTime now, int64_t revision, int64_t rows, int64_t bytes);
  // Up to which revision it is to be forgotten now, 0: not. `stored`: bytes of all current values.
  int64_t due(MonoTime now, int64_t stored);

  int64_t limit(int64_t stored) const { return stored + bounds_.floor_bytes; }

 private:
  struct Mark {
    MonoTime at{};
    int64_t revision = 0, rows = 0, bytes = 0;  // until then
  };
  void keep_mark(MonoTime now);

  const Bounds bounds_;
  Mark now_, forgotten_;
  std::deque<Mark> marks_;  // oldest first, all later than forgotten_
};

}  // namespace skerry::store

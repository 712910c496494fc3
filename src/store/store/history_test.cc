#include "store/store/history.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::store;

namespace {
constexpr int64_t kMib = 1 << 20;
const History::Bounds kBounds{std::chrono::minutes(5), 1000, std::chrono::hours(1), 32 * kMib};
MonoTime minute(int64_t m) { return MonoTime(std::chrono::minutes(m)); }
}  // namespace

TEST_CASE("history: goes after its time, once that is worth a write") {
  History h(kBounds);
  h.begin(minute(0), 10, 0);
  h.grow(minute(1), 500, 490, 1000);
  CHECK(h.due(minute(5), 0) == 0);
  CHECK(h.due(minute(7), 0) == 0);  // too little
  h.grow(minute(8), 2000, 1500, 1000);
  CHECK(h.due(minute(12), 0) == 0);
  CHECK(h.due(minute(13), 0) == 2000);
  h.grow(minute(14), 2001, 1, 1000);
  CHECK(h.due(minute(30), 0) == 0);
  CHECK(h.due(minute(74), 0) == 2001);
  CHECK(h.due(minute(200), 0) == 0);  // an idle store does not write
}

TEST_CASE("history: what it takes is bounded, however young it is; half of that stays") {
  History h(kBounds);
  h.begin(minute(0), 10, 0);
  int64_t revision = 10, forgotten = 0;
  auto write = [&](int64_t bytes, int64_t stored) {
    h.grow(minute(0), ++revision, 1, bytes);
    if (const int64_t due = h.due(minute(0), stored)) forgotten = due;
  };
  for (int i = 0; i < 32; ++i) write(kMib, 0);
  CHECK(forgotten == 0);
  write(kMib, 0);
  CHECK(revision - forgotten == 16);
  for (int i = 0; i < 1000; ++i) {
    write(kMib, 0);
    REQUIRE(revision - forgotten <= 32);
  }
  // Where much is stored, more may be kept.
  for (int i = 0; i < 90; ++i) write(kMib, 100 * kMib);
  CHECK(revision - forgotten > 90);
  // One transaction that supersedes more than all goes, too.
  write(500 * kMib, 0);
  CHECK(forgotten == revision);
}

TEST_CASE("history: what an older version has left counts") {
  History h(kBounds);
  h.begin(minute(0), 10, 1000 * kMib);
  CHECK(h.due(minute(0), 0) == 10);
  CHECK(h.due(minute(0), 0) == 0);
}

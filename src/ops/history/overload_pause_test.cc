#include "ops/history/overload_pause.h"

#include <doctest/doctest.h>

namespace skerry::history {
namespace {

// For how many whole seconds it pauses, if 1,000 changes a second go on for `burst` after the overflow.
int64_t seconds_paused(int64_t objects, seconds burst, int added_objects = 0) {
  const MonoTime overflowed_at = MonoTime() + std::chrono::hours(1);
  OverloadPause pause;
  pause.set_object_count(objects);
  MonoTime now = overflowed_at - seconds(2);
  for (; now < overflowed_at || pause.lasts(overflowed_at, now); now += milliseconds(1))
    if (now < overflowed_at + burst) pause.note_change(now, added_objects);
  return std::chrono::duration_cast<seconds>(now - overflowed_at).count();
}

TEST_CASE("overload pause: it ends with the burst") { CHECK(seconds_paused(100'000, seconds(20)) == 24); }

TEST_CASE("overload pause: steady writes do not keep the recorder off") {
  CHECK(seconds_paused(0, seconds(600)) == 10);
  CHECK(seconds_paused(50'000, seconds(600)) == 60);
  CHECK(seconds_paused(50'000, seconds(600), -1) == 29);  // 19,000 objects are left by then
}

}  // namespace
}  // namespace skerry::history

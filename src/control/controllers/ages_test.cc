#include "control/controllers/ages.h"

#include <doctest/doctest.h>

using namespace skerry;
using controllers::Ages;

namespace {

struct TwoClocks : Clock {
  int64_t wall_s = 1'000'000, mono_s = 50'000'000;
  WallTime now() const override { return WallTime(seconds(wall_s)); }
  MonoTime mono() const override { return MonoTime(seconds(mono_s)); }
  void pass(int64_t s) { wall_s += s, mono_s += s; }
};

std::string stamp(int64_t s) { return format_rfc3339(WallTime(seconds(s))); }

}  // namespace

TEST_CASE("ages: what was there before is as old as its stamp says, what changes is as old as the change") {
  TwoClocks clock;
  Ages ages;
  auto age = [&](int64_t since) { return ages.now_beside("a", stamp(since), clock) - since; };
  CHECK(age(999'900) == 100);
  clock.pass(5);
  CHECK(age(999'900) == 105);
  clock.wall_s -= 86400;  // set back
  CHECK(age(999'900) == 105);
  clock.pass(5);
  CHECK(age(999'900) == 110);
  CHECK(age(2'000'000) == 0);  // a clock far ahead, somewhere else
  clock.pass(7);
  CHECK(age(2'000'000) == 7);
  clock.wall_s = 5'000'000;
  CHECK(age(2'000'000) == 7);
  ages.retain([](auto&) { return false; });
  CHECK(age(9'000'000) == 0);
}

TEST_CASE("ages: within the tolerance, a changed stamp is as old as it says") {
  TwoClocks clock;
  Ages ages(seconds(2));
  const int64_t now = clock.wall_s;
  auto age = [&](int64_t since) { return ages.now_beside("a", stamp(since), clock) - since; };
  CHECK(age(now - 100) == 100);
  CHECK(age(now - 1) == 1);
  CHECK(age(now - 2) == 0);
  CHECK(age(now + 1) == 0);
  CHECK(age(now - 1) == 1);
  clock.pass(9);
  CHECK(age(now - 1) == 10);
}

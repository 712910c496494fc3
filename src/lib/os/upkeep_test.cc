#include "lib/os/upkeep.h"

#include <doctest/doctest.h>

#include <atomic>
#include <semaphore>

using namespace skerry;
using namespace skerry::os;

namespace {

// Moves only when told. Counts who asks: then the thread has come round.
struct SetClock final : Clock {
  std::atomic<std::chrono::seconds> wall{std::chrono::seconds(0)}, passed{std::chrono::seconds(0)};
  mutable std::atomic<int> asked{0};
  WallTime now() const override {
    ++asked;
    return WallTime{} + wall.load();
  }
  MonoTime mono() const override { return MonoTime{} + passed.load(); }
  void wait_for_thread() const {
    for (const int before = asked; asked < before + 3;) std::this_thread::yield();
  }
};

}  // namespace

TEST_CASE("upkeep: looks ten minutes later by the clock, at once when it was set, and soon after a failure") {
  SetClock clock;
  std::atomic<int> looks{0};
  std::atomic<bool> good{true}, wanted{false};
  std::counting_semaphore<> looked(0);
  Upkeep upkeep(
      clock,
      [&] {
        ++looks;
        const bool result = good;
        wanted = false;
        looked.release();
        return result;
      },
      [&] { return wanted.load(); }, std::chrono::milliseconds(1));
  const auto nothing_happens = [&](int expected) {
    clock.wait_for_thread();
    CHECK(looks == expected);
  };
  clock.passed = std::chrono::hours(1);  // by this one alone nothing is due
  nothing_happens(0);
  clock.wall = std::chrono::minutes(10);
  looked.acquire();
  nothing_happens(1);
  clock.wall = -std::chrono::hours(24 * 365);  // set back
  looked.acquire();
  upkeep.look_now();
  looked.acquire();
  nothing_happens(3);
  good = false;
  wanted = true;
  looked.acquire();
  wanted = true;  // what has failed waits
  nothing_happens(4);
  clock.passed = clock.passed.load() + std::chrono::seconds(30);
  looked.acquire();
  nothing_happens(5);
}

#include "simulation.h"

#include <doctest/doctest.h>

#include <deque>
#include <new>
#include <set>
#include <stdexcept>
#include <vector>

#include "lib/base/executor.h"

using namespace skerry;
using sim::Simulation;
using std::chrono::hours;

namespace {

// What `run` in a simulation of this seed lets out.
std::string failure_of(uint64_t seed, const std::function<void()>& program) {
  Simulation simulation(seed);
  try {
    simulation.run(program);
  } catch (const std::exception& e) {
    return e.what();
  }
  return "";
}

// Three producers, two consumers, room for one: the order in which things were taken.
std::vector<int> hand_over() {
  Mutex mutex;
  ConditionVariable changed;
  std::deque<int> queue;
  std::vector<int> taken;
  {
    std::vector<Thread> threads;
    for (int p = 0; p < 3; ++p)
      threads.emplace_back("producer", [&, p] {
        for (int i = 0; i < 4; ++i) {
          std::unique_lock l(mutex);
          changed.wait(l, [&] { return queue.empty(); });
          queue.push_back(p * 10 + i);
          changed.notify_all();
        }
      });
    for (int c = 0; c < 2; ++c)
      threads.emplace_back("consumer", [&] {
        for (int i = 0; i < 6; ++i) {
          std::unique_lock l(mutex);
          changed.wait(l, [&] { return !queue.empty(); });
          taken.push_back(queue.front());
          queue.pop_front();
          changed.notify_all();
        }
      });
  }
  return taken;
}

}  // namespace

TEST_CASE("simulation: a seed decides the order, the same each time; other seeds find others") {
  std::set<std::vector<int>> orders;
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    std::vector<int> first, second;
    Simulation one(seed), two(seed);
    one.run([&] { first = hand_over(); });
    if (seed % 10 == 0) {
      two.run([&] { second = hand_over(); });
      REQUIRE(first == second);
      REQUIRE(one.fingerprint() == two.fingerprint());
    }
    REQUIRE(first.size() == 12);
    for (int p = 0; p < 3; ++p) {
      std::vector<int> of_one;
      for (int n : first)
        if (n / 10 == p) of_one.push_back(n % 10);
      REQUIRE(of_one == std::vector<int>{0, 1, 2, 3});
    }
    orders.insert(first);
  }
  CHECK(orders.size() > 400);
}

TEST_CASE("simulation: time jumps to what is waited for, in order, and only when all wait") {
  Simulation simulation(7);
  const MonoTime begin = simulation.clock().mono();
  std::vector<int> order;
  simulation.run([&] {
    std::vector<Thread> threads;
    for (int h : {3, 1, 2})
      threads.emplace_back("sleeper", [&order, h] {
        sleep_for(hours(h * 1000));
        order.push_back(h);
      });
    Mutex mutex;
    ConditionVariable never;
    std::unique_lock l(mutex);
    CHECK(!never.wait_for(l, hours(10), [] { return false; }));
    CHECK(SystemClock().mono() - begin >= hours(10));
    CHECK(SystemClock().mono() - begin < hours(11));
  });
  CHECK(order == std::vector<int>{1, 2, 3});
  CHECK(simulation.clock().mono() - begin >= hours(3000));
  CHECK(simulation.clock().mono() - begin < hours(3001));
}

TEST_CASE("simulation: a race that a machine seldom shows is found by some seed") {
  int lost = 0;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Simulation simulation(seed);
    simulation.run([&] {
      Mutex mutex;
      int count = 0;
      auto add = [&] {
        const int seen = [&] {
          std::lock_guard l(mutex);
          return count;
        }();
        std::lock_guard l(mutex);
        count = seen + 1;
      };
      { Thread a("a", add), b("b", add); }
      lost += count == 1;
    });
  }
  CHECK(lost > 0);
  CHECK(lost < 200);
}

TEST_CASE("simulation: who waits for ever is named, with what for and where") {
  std::string what;
  for (uint64_t seed = 0; seed < 100 && what.empty(); ++seed)
    what = failure_of(seed, [] {
      Mutex left, right;
      Thread other("other", [&] {
        std::lock_guard r(right);
        std::lock_guard l(left);
      });
      std::lock_guard l(left);
      std::lock_guard r(right);
    });
  CHECK(what ==
        "all wait for ever:\n  main/main: waits for a lock that main/other has"
        "\n  main/other: waits for a lock that main/main has");

  what = failure_of(1, [] {
    Mutex mutex;
    ConditionVariable never;
    std::unique_lock l(mutex);
    never.wait(l, [] { return false; });
  });
  CHECK(what.starts_with("all wait for ever:\n  main/main: waits for a condition at test/sim/simulation_test.cc:"));
}

TEST_CASE("simulation: an exception of any thread ends the run and comes out of it") {
  CHECK(failure_of(1, [] { throw std::runtime_error("from main"); }) == "from main");
  CHECK(failure_of(1, [] {
          Thread other("other", [] { throw std::runtime_error("from another"); });
          sleep_for(hours(1));
        }) == "from another");
  CHECK(!Simulation::current());
}

TEST_CASE("simulation: each thread handles its own exceptions, whoever runs meanwhile") {
  for (uint64_t seed = 0; seed < 50; ++seed)
    CHECK(failure_of(seed, [] {
            std::vector<Thread> threads;
            for (int i = 0; i < 4; ++i)
              threads.emplace_back("thrower", [i] {
                try {
                  throw i;
                } catch (int) {
                  sleep_for(milliseconds(10 - i));
                  try {
                    throw;
                  } catch (int again) {
                    if (again != i) throw std::runtime_error("another one's exception");
                  }
                }
              });
          }) == "");
}

TEST_CASE("simulation: a killed process does nothing more, wherever it was, and others go on") {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Simulation simulation(seed);
    int ticks = 0;
    bool destroyed = false;
    simulation.run([&] {
      auto victim = simulation.start("victim", [&] {
        struct Last {
          bool& destroyed;
          ~Last() { destroyed = true; }
        } last{destroyed};
        Mutex mutex;
        std::vector<Thread> threads;
        for (int i = 0; i < 3; ++i)
          threads.emplace_back("ticker", [&] {
            for (;;) {
              sleep_for(milliseconds(1));
              std::lock_guard l(mutex);
              ++ticks;
            }
          });
      });
      sleep_for(milliseconds(20) + std::chrono::microseconds(simulation.random().below(1000)));
      CHECK(simulation.alive(victim));
      simulation.kill(victim);
      const int at_death = ticks;
      sleep_for(hours(1));
      CHECK(ticks == at_death);
      CHECK(at_death >= 40);
      CHECK(!simulation.alive(victim));

      // It may end itself, too; and one whose main function returns takes its threads along.
      bool after = false;
      auto suicide = simulation.start("suicide", [&] {
        simulation.kill(simulation.self());
        after = true;
      });
      alignas(Thread) static char room[sizeof(Thread)];  // never destroyed: who is left behind is not joined
      auto returns = simulation.start("returns", [&] { new (room) Thread("left", [] { sleep_for(hours(1000)); }); });
      sleep_for(seconds(1));
      CHECK(!after);
      CHECK(!simulation.alive(suicide));
      CHECK(!simulation.alive(returns));
    });
    CHECK(!destroyed);
    CHECK(simulation.clock().mono().time_since_epoch() < hours(1500));
  }
}

TEST_CASE("simulation: the calendar of one process can be set, its other time and other processes do not notice") {
  Simulation simulation(3, WallTime(hours(24 * 365 * 50)));
  CHECK(format_rfc3339(simulation.clock().now()) == "2019-12-20T00:00:00Z");
  simulation.run([&] {
    WallTime there{};
    auto wrong = simulation.start("wrong", [&] {
      sleep_for(hours(1));
      there = SystemClock().now();
    });
    simulation.shift_calendar(wrong, hours(-24));
    sleep_for(hours(2));
    CHECK(format_rfc3339(there) == "2019-12-19T01:00:00Z");
    CHECK(format_rfc3339(SystemClock().now()) == "2019-12-20T02:00:00Z");
  });
}

TEST_CASE("simulation: an executor runs in it, timers of days included") {
  Simulation simulation(11);
  int runs = 0;
  simulation.run([&] {
    Executor executor(3, simulation.clock());
    std::function<void()> daily = [&] {
      ++runs;
      executor.post_after(hours(24), daily);
    };
    executor.post(daily);
    sleep_for(hours(24 * 365) + hours(1));
    executor.stop();
  });
  CHECK(runs == 366);
}

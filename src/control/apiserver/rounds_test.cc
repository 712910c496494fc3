#include "control/apiserver/rounds.h"

#include <doctest/doctest.h>

#include <future>
#include <numeric>
#include <stdexcept>

namespace skerry::apiserver {
namespace {

TEST_CASE("rounds: no rest for one event to a hundred watchers; in a storm one after each round, never a long one") {
  Pace pace;
  MonoTime now = MonoTime() + seconds(1);
  CHECK(pace.rest_after(30, now) == milliseconds(0));
  CHECK(pace.rest_after(70, now) == milliseconds(0));
  CHECK(pace.rest_after(100, now) == milliseconds(5));
  now += milliseconds(5);
  CHECK(pace.rest_after(80, now) == milliseconds(10));
  CHECK(pace.rest_after(1'000'000, now) == milliseconds(20));
  now += milliseconds(40);
  CHECK(pace.rest_after(100, now) == milliseconds(0));
}

TEST_CASE("rounds: jobs run in order, and what is posted during a large round waits for the rest") {
  const SystemClock clock;
  Executor executor(1, clock);
  Rounds rounds(executor);
  constexpr size_t kJobs = 1000;
  std::promise<void> all_posted;
  executor.post([&] { all_posted.get_future().wait(); });
  std::vector<size_t> order;
  MonoTime round_ended;
  std::promise<MonoTime> next_began;
  for (size_t i = 0; i < kJobs; ++i) rounds.post("one", [&, i] { order.push_back(i); });
  rounds.post("one", [] { throw std::runtime_error("of one watcher"); });
  rounds.post("one", [&] {
    rounds.post("one", [&] { next_began.set_value(clock.mono()); });
    round_ended = clock.mono();
  });
  all_posted.set_value();
  const MonoTime began = next_began.get_future().get();
  executor.stop();
  CHECK(began - round_ended >= milliseconds(20));
  std::vector<size_t> expected(kJobs);
  std::iota(expected.begin(), expected.end(), size_t{0});
  CHECK(order == expected);
}

TEST_CASE("rounds: a client's slow jobs hold up another's for one turn, however many they are") {
  const SystemClock clock;
  Executor executor(1, clock);
  Rounds rounds(executor);
  std::promise<void> all_posted;
  executor.post([&] { all_posted.get_future().wait(); });
  int slow_ones = 0;
  std::promise<int> slow_ones_before;
  for (int i = 0; i < 1000; ++i)
    rounds.post("greedy", [&] {
      sleep_for(milliseconds(5));
      ++slow_ones;
    });
  rounds.post("modest", [&] { slow_ones_before.set_value(slow_ones); });
  all_posted.set_value();
  CHECK(slow_ones_before.get_future().get() == 1);
  executor.stop();
}

}  // namespace
}  // namespace skerry::apiserver

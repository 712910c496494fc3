#include "lib/base/for_all.h"

#include <doctest/doctest.h>

#include <atomic>
#include <stdexcept>
#include <vector>

using namespace skerry;

TEST_CASE("for_all: everything is called once, several at the same time") {
  SystemClock clock;
  Executor executor(3, clock);
  std::vector<std::atomic<int>> calls(200);
  // Each of the first four waits for the others: three threads and the caller's have to meet.
  std::atomic<int> met{0};
  for_all(executor, calls.size(), [&](size_t i) {
    ++calls[i];
    if (i >= 4) return;
    ++met;
    while (met < 4) std::this_thread::yield();
  });
  for (auto& n : calls) CHECK(n == 1);
  for_all(executor, 0, [](size_t) { FAIL("there is nothing to call"); });
}

TEST_CASE("for_all: the caller does it alone where nobody can help") {
  SystemClock clock;
  Executor executor(1, clock);
  std::atomic<int> calls{0};
  Awaited<bool> done{false};
  executor.post([&] {  // takes the only thread
    for_all(executor, 50, [&](size_t) { ++calls; });
    done.store(true);
  });
  done.wait(false);
  CHECK(calls == 50);
  executor.stop();
  for_all(executor, 50, [&](size_t) { ++calls; });
  CHECK(calls == 100);
}

TEST_CASE("for_all: an exception reaches the caller when all others have been called") {
  SystemClock clock;
  Executor executor(2, clock);
  std::atomic<int> calls{0};
  CHECK_THROWS_AS(for_all(executor, 20,
                          [&](size_t i) {
                            ++calls;
                            if (i == 0) throw std::runtime_error("expected by this test");
                          }),
                  std::runtime_error);
  CHECK(calls == 20);
}

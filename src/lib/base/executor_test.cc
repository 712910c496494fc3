#include "lib/base/executor.h"

#include <doctest/doctest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <set>
#include <stdexcept>

#include "lib/base/guarded.h"
#include "lib/base/sanitized.h"
#include "lib/base/small_blocks.h"

using namespace skerry;

TEST_CASE("executor: runs what it is given, at most so much at once, and survives an exception") {
  SystemClock clock;
  Executor executor(3, clock);
  std::atomic<int> running{0}, most{0}, done{0};
  std::promise<void> all;
  executor.post([] { throw std::runtime_error("expected by this test"); });
  for (int i = 0; i < 200; ++i)
    executor.post([&] {
      int now = ++running;
      int before = most;
      while (now > before && !most.compare_exchange_weak(before, now)) {
      }
      std::this_thread::yield();
      --running;
      if (++done == 200) all.set_value();
    });
  REQUIRE(all.get_future().wait_for(seconds(30)) == std::future_status::ready);
  CHECK(most <= 3);
}

namespace {

// Stands still until it is let go: what is set meanwhile is set at the same moment, however busy the machine.
class HeldClock final : public Clock {
 public:
  WallTime now() const override { return real_.now(); }
  MonoTime mono() const override { return held_ ? start_ : real_.mono(); }
  void let_go() { held_ = false; }

 private:
  SystemClock real_;
  const MonoTime start_ = real_.mono();
  std::atomic<bool> held_{true};
};

}  // namespace

TEST_CASE("executor: timers run in order of their due time, and a cancelled one never") {
  HeldClock clock;
  Executor executor(1, clock);
  Guarded<std::vector<int>> order;
  std::promise<void> last;
  executor.post_after(milliseconds(60), [&] {
    order.lock()->push_back(3);
    last.set_value();
  });
  executor.post_after(milliseconds(20), [&] { order.lock()->push_back(2); });
  executor.post_after(milliseconds(0), [&] { order.lock()->push_back(1); });
  auto never = executor.post_after(milliseconds(30), [&] { order.lock()->push_back(99); });
  CHECK(executor.cancel(never));
  CHECK(!executor.cancel(never));
  CHECK(!executor.cancel(12345));
  clock.let_go();
  REQUIRE(last.get_future().wait_for(seconds(30)) == std::future_status::ready);
  CHECK(*order.lock() == std::vector<int>{1, 2, 3});
}

TEST_CASE("executor: stop finishes what runs, drops the rest, and may be called twice") {
  SystemClock clock;
  std::atomic<int> ran{0};
  std::promise<void> started, release;
  auto released = release.get_future();
  Executor executor(1, clock);
  executor.post([&] {
    started.set_value();
    released.wait();
    ++ran;
  });
  executor.post([&] { ++ran; });
  executor.post_after(std::chrono::hours(1), [&] { ++ran; });
  started.get_future().wait();
  std::thread stopper([&] { executor.stop(); });
  // Whatever is posted once stopping has begun is dropped; before, it waits behind the running work and is dropped too.
  executor.post([&] { ++ran; });
  while (executor.post_after(seconds(0), [&] { ++ran; }) != 0) std::this_thread::yield();
  release.set_value();
  stopper.join();
  executor.stop();
  CHECK(ran == 1);
  CHECK(executor.post_after(seconds(0), [] {}) == 0);
}

TEST_CASE("executor: work may post more work and timers") {
  SystemClock clock;
  Executor executor(2, clock);
  std::promise<void> done;
  std::function<void(int)> step = [&](int n) {
    if (n == 0) done.set_value();
    else if (n % 2) executor.post([&, n] { step(n - 1); });
    else executor.post_after(milliseconds(1), [&, n] { step(n - 1); });
  };
  executor.post([&] { step(10); });
  CHECK(done.get_future().wait_for(seconds(30)) == std::future_status::ready);
}

TEST_CASE("executor: who waits for somebody outside leaves his place to others, and has it again afterwards") {
  SystemClock clock;
  Executor executor(1, clock);
  std::promise<void> begun, come, done;
  std::atomic<int> working{0}, most{0}, left{50};
  auto work = [&] {
    most = std::max<int>(most, ++working);
    std::this_thread::yield();
    --working;
    if (--left == 0) done.set_value();
  };
  executor.post([&] {
    const Absence absence;
    CHECK(absence.allowed());
    begun.set_value();
    come.get_future().wait();
  });
  begun.get_future().wait();
  for (int i = 0; i < 50; ++i) executor.post(work);
  done.get_future().wait();  // without him
  CHECK(most == 1);
  come.set_value();
}

TEST_CASE("executor: work runs although the thread that is woken for it is one too many") {
  const SystemClock clock;
  std::promise<void> stood_in, is_back, done;
  Executor executor(1, clock);
  executor.post([&] {
    {
      const Absence absence;
      executor.post([&] { stood_in.set_value(); });
      stood_in.get_future().wait();
    }
    is_back.set_value();
  });
  is_back.get_future().wait();
  executor.post_after(milliseconds(50), [&] { done.set_value(); });  // By then, both threads are idle.
  CHECK(done.get_future().wait_for(seconds(60)) == std::future_status::ready);
}

TEST_CASE("executor: the timer thread ends when there are no timers, and starts again for the next one") {
  const auto has_timer_thread = [] {
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task"))
      if (std::string name; std::getline(std::ifstream(task.path() / "comm"), name) && name == "rare timer")
        return true;
    return false;
  };
  const SystemClock clock;
  std::promise<void> first, second;
  Executor executor(1, clock, "rare");
  const Executor::TimerId distant = executor.post_after(seconds(3600), [] {});
  executor.post_after(milliseconds(1), [&] { first.set_value(); });
  REQUIRE(first.get_future().wait_for(seconds(30)) == std::future_status::ready);
  CHECK(has_timer_thread());

  // The timer thread notices the cancellation when it next wakes up.
  executor.post_after(milliseconds(1), [] {});
  REQUIRE(executor.cancel(distant));
  for (int i = 0; i < 600 && has_timer_thread(); ++i) sleep_for(milliseconds(50));
  CHECK_FALSE(has_timer_thread());

  executor.post_after(milliseconds(1), [&] { second.set_value(); });
  CHECK(second.get_future().wait_for(seconds(30)) == std::future_status::ready);
}

TEST_CASE("executor: its threads keep small blocks only once that is switched on") {
  if (kSanitized) {
    MESSAGE("skipped: a sanitizer replaces the allocator");
    return;
  }
  const SystemClock clock;
  Executor executor(1, clock);
  // A SmallBlocks keeps something only if its thread has no other.
  const auto worker_has_small_blocks = [&] {
    auto kept = std::make_shared<std::promise<size_t>>();
    executor.post([kept] {
      const SmallBlocks blocks;
      ::operator delete(::operator new(16));
      kept->set_value(blocks.kept());
    });
    return kept->get_future().get() == 0;
  };
  SmallBlocks::use_in_executors(false);
  CHECK_FALSE(worker_has_small_blocks());
  SmallBlocks::use_in_executors(true);
  CHECK(worker_has_small_blocks());
}

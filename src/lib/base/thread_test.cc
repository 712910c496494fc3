#include "lib/base/thread.h"

#include <doctest/doctest.h>

#include <pthread.h>

#include <atomic>
#include <vector>

using namespace skerry;

TEST_CASE("thread: has a name, is joined by its destructor, and can be moved") {
  std::string name;
  std::atomic<int> ran{0};
  Thread::Id there = nullptr;
  {
    Thread thread("a name longer than fits", [&] {
      char buffer[32] = "";
      pthread_getname_np(pthread_self(), buffer, sizeof buffer);
      name = buffer;
      there = Thread::self();
      ++ran;
    });
    Thread other = std::move(thread);
    CHECK(!thread.joinable());
    CHECK(other.joinable());
    other = Thread("second", [&] { ++ran; });  // waits for the first
    CHECK(ran >= 1);
    other.join();
    CHECK(!other.joinable());
    other.join();
    CHECK(ran == 2);
  }
  CHECK(name == "a name longer t");
  CHECK(there != Thread::self());
  CHECK(Thread::self() == Thread::self());
}

TEST_CASE("thread: conditions are waited for, and no longer than asked") {
  Mutex mutex;
  ConditionVariable changed;
  int turn = 0;
  std::vector<int> order;
  auto player = [&](int me) {
    for (int i = 0; i < 100; ++i) {
      std::unique_lock l(mutex);
      changed.wait(l, [&] { return turn == me; });
      order.push_back(me);
      turn = 1 - me;
      changed.notify_one();
    }
  };
  {
    Thread zero("zero", [&] { player(0); }), one("one", [&] { player(1); });
  }
  REQUIRE(order.size() == 200);
  for (size_t i = 0; i < order.size(); ++i) CHECK(order[i] == static_cast<int>(i % 2));

  std::unique_lock l(mutex);
  const MonoTime due = SystemClock().mono() + milliseconds(20);
  CHECK(!changed.wait_until(l, due, [] { return false; }));
  CHECK(SystemClock().mono() >= due);
  CHECK(l.owns_lock());
  sleep_for(milliseconds(5));
  CHECK(SystemClock().mono() >= due + milliseconds(5));
}

TEST_CASE("thread: a shared lock admits many readers or one writer") {
  SharedMutex mutex;
  std::shared_lock one(mutex), two(mutex);
  CHECK(!mutex.try_lock());
  one.unlock();
  two.unlock();
  std::lock_guard writer(mutex);
  CHECK(!mutex.try_lock_shared());
}

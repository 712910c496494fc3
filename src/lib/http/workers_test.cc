#include "lib/http/workers.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <condition_variable>
#include <future>
#include <map>
#include <mutex>

#include "lib/http/event_loop.h"

using namespace skerry;
using namespace skerry::http;

TEST_CASE("workers: who waits takes turns, whoever has sent how much") {
  SystemClock clock;
  Workers workers(1, 1, clock);
  std::promise<void> begun, go_on, done;
  workers.run({"x"}, [&](Workers::Place&) {
    begun.set_value();
    go_on.get_future().wait();
  });
  begun.get_future().wait();
  CHECK(workers.busy());
  std::string order;
  for (const char* job : {"a1", "a2", "a3", "a4", "b1", "c1", "b2"})
    workers.run({std::string(1, job[0])}, [&order, job](Workers::Place&) { order += job; });
  workers.run({"a"}, [&](Workers::Place&) { done.set_value(); });
  go_on.set_value();
  done.get_future().wait();
  CHECK(order == "a1b1c1a2b2a3a4");
  workers.stop();
  CHECK(!workers.busy());
}

TEST_CASE(
    "workers: who comes from many addresses of one network has the turns of one, and neighbours theirs among these") {
  SystemClock clock;
  Workers workers(1, 1, clock);
  std::promise<void> begun, go_on;
  std::promise<std::string> done;
  workers.run({"x"}, [&](Workers::Place&) {
    begun.set_value();
    go_on.get_future().wait();
  });
  begun.get_future().wait();
  std::string order;
  for (const char* job : {"a1", "a2", "a3", "b1", "z1", "z2"})
    workers.run({.name = std::string(1, job[0]), .group = job[0] == 'z' ? "" : "network"},
                [&order, job](Workers::Place&) { order += job; });
  workers.run({"z"}, [&](Workers::Place&) { done.set_value(order); });
  go_on.set_value();
  CHECK(done.get_future().get() == "z1a1z2b1");
  workers.stop();
}

TEST_CASE("workers: a party has its part of the threads, whoever others depend on has all") {
  SystemClock clock;
  Workers workers(4, 2, clock);
  std::mutex mutex;
  std::condition_variable changed;
  std::map<std::string, int> running;
  bool go_on = false;
  auto send = [&](const std::string& name, bool essential) {
    workers.run({name, essential}, [&, name](Workers::Place&) {
      std::unique_lock lock(mutex);
      ++running[name];
      changed.notify_all();
      changed.wait(lock, [&] { return go_on; });
    });
  };
  for (int i = 0; i < 10; ++i) send("tenant", false);
  for (int i = 0; i < 2; ++i) send("node", true);
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return running["node"] == 2; });
  changed.wait(lock, [&] { return running["tenant"] == 2; });
  go_on = true;
  changed.notify_all();
  changed.wait(lock, [&] { return running["tenant"] == 10; });
  lock.unlock();
  workers.stop();
  CHECK(!workers.busy());
}

TEST_CASE("workers: a hundred that wait for somebody outside hold up nobody; more of one party are told so") {
  SystemClock clock;
  Workers workers(2, 1, clock);
  std::mutex mutex;
  std::condition_variable changed;
  int away = 0, refused = 0;
  bool go_on = false;
  auto wait_outside = [&](Workers::Place&) {
    const Absence absence;
    std::unique_lock lock(mutex);
    ++(absence.allowed() ? away : refused);
    changed.notify_all();
    if (absence.allowed()) changed.wait(lock, [&] { return go_on; });
  };
  for (int i = 0; i < 120; ++i) workers.run({"tenant"}, wait_outside);
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return away + refused == 120; });
  CHECK(away == 100);
  CHECK(!workers.busy());
  lock.unlock();
  std::promise<void> done;
  workers.run({"tenant"}, [&](Workers::Place&) { done.set_value(); });
  done.get_future().wait();

  lock.lock();
  go_on = true;
  changed.notify_all();
  lock.unlock();
  workers.stop();
  CHECK(!workers.busy());
}

TEST_CASE("workers: in a line each party has its part, who waits has no thread, and what is too much is refused") {
  SystemClock clock;
  Workers workers(8, 2, clock);
  std::mutex mutex;
  std::condition_variable changed;
  std::map<std::string, int> running, refused, begun;
  int may_end = 0;
  auto send = [&](const std::string& name) {
    workers.run({"connection of " + name}, [&, name](Workers::Place& place) {
      const Turn turn = place.move({.party = {.name = name, .group = "line"}, .at_once = 3, .waiting_each = 4});
      std::unique_lock lock(mutex);
      ++begun[name];
      if (turn == Turn::kNow) {
        ++running[name];
        changed.notify_all();
        changed.wait(lock, [&] { return may_end > 0; });
        --may_end;
      }
      if (turn == Turn::kRefused) ++refused[name];
      changed.notify_all();
    });
  };
  std::unique_lock lock(mutex);
  for (int i = 0; i < 10; ++i) send("greedy");
  changed.wait(
      lock, [&] { return running["greedy"] == 2 && refused["greedy"] == 4 && begun["greedy"] >= 10; });  // and 4 wait
  send("modest");
  changed.wait(lock, [&] { return running["modest"] == 1; });
  send("late");  // the line is full
  changed.wait(lock, [&] { return begun["late"] == 1; });
  CHECK(running["late"] == 0);
  CHECK(begun["greedy"] == 10);
  // Turn by turn, not in the order of arrival.
  may_end = 1;
  changed.notify_all();
  changed.wait(lock, [&] { return running["late"] + running["greedy"] == 3; });
  may_end = 100;
  changed.notify_all();
  changed.wait(lock, [&] { return running["late"] == 1 && running["greedy"] == 6; });
  lock.unlock();
  workers.stop();
  CHECK(!workers.busy());
}

TEST_CASE("workers: one waits for a loop that is behind, but not for ever") {
  std::promise<void> begun, go_on;
  EventLoop loop;
  REQUIRE(loop.start());
  loop.post([&] {
    begun.set_value();
    go_on.get_future().wait();
  });
  begun.get_future().wait();
  for (int i = 0; i < 10; ++i) loop.post([] {});
  const auto before = std::chrono::steady_clock::now();
  loop.let_catch_up();
  CHECK(std::chrono::steady_clock::now() - before >= milliseconds(50));
  go_on.set_value();
}

TEST_CASE("event loop: other work passes a backlog of background work, all of which runs in order") {
  std::vector<int> order;
  size_t done_before_other = 0;
  EventLoop loop;
  for (int i = 0; i < 1000; ++i)
    loop.post_background([&, i] {
      order.push_back(i);
      if (i == 0) loop.post([&] { done_before_other = order.size(); });
    });
  REQUIRE(loop.start());
  loop.stop();
  CHECK(done_before_other == 4);
  CHECK(order.size() == 1000);
  CHECK(std::ranges::is_sorted(order));
}

#include "lib/os/outlet.h"

#include <doctest/doctest.h>

#include "lib/base/guarded.h"

using namespace skerry;
using namespace skerry::audit;

namespace {

// Holds up whoever brings events until it is opened.
struct Gate {
  Mutex mutex;
  ConditionVariable changed;
  bool open = false, reached = false;

  void pass() {
    std::unique_lock lock(mutex);
    reached = true;
    changed.notify_all();
    changed.wait(lock, [&] { return open; });
  }
  void wait_reached() {
    std::unique_lock lock(mutex);
    changed.wait(lock, [&] { return reached; });
  }
  void let_through() {
    std::lock_guard lock(mutex);
    open = true;
    changed.notify_all();
  }
};

}  // namespace

TEST_CASE("outlet: who gives never waits; what is more than it holds is left out and counted") {
  Gate gate;
  std::string got;
  {
    Outlet outlet({.name = "test", .max_bytes = 10, .max_batch = 2}, [&](std::span<const Bytes> events) -> Status {
      gate.pass();
      CHECK(events.size() <= 2);
      for (const Bytes& event : events) got += *event;
      return {};
    });
    outlet.take(make_bytes("ab"));
    gate.wait_reached();  // its bytes count until they have arrived
    for (const char* event : {"cd", "ef", "gh", "ij", "kl", "mn"}) outlet.take(make_bytes(event));
    CHECK(outlet.taken() == 7);
    CHECK(outlet.lost() == 2);
    gate.let_through();
  }
  CHECK(got == "abcdefghij");
}

TEST_CASE("outlet: what may pass is tried again, in order; what may not is lost; a stop waits for neither") {
  Guarded<std::vector<std::string>> tries;
  Gate second;
  Outlet outlet({.name = "test", .max_batch = 1}, [&](std::span<const Bytes> events) -> Status {
    size_t count = 0;
    {
      auto seen = tries.lock();
      seen->push_back(*events[0]);
      count = seen->size();
    }
    if (count == 1) return Error(Reason::kServiceUnavailable, "later");
    if (count == 3) second.pass();
    return *events[0] == "bad" ? Status(internal_error("never")) : Status();
  });
  for (const char* event : {"a", "bad", "c"}) outlet.take(make_bytes(event));
  second.let_through();
  second.wait_reached();
  {
    auto seen = tries.lock();
    CHECK(std::vector<std::string>(seen->begin(), seen->begin() + 3) == std::vector<std::string>{"a", "a", "bad"});
  }

  Gate reached;
  reached.let_through();
  auto unreachable =
      std::make_unique<Outlet>(OutletOptions{.name = "test", .max_batch = 1}, [&](std::span<const Bytes>) -> Status {
        reached.pass();
        return Error(Reason::kTimeout, "nobody there");
      });
  for (int i = 0; i < 50; ++i) unreachable->take(make_bytes("x"));
  reached.wait_reached();
  unreachable.reset();  // or this takes minutes
}

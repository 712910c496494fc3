#include "ops/enrollment/queue.h"

#include <doctest/doctest.h>

namespace skerry::enrollment {

TEST_CASE("queue: a flood from one network displaces only its own machines, and entries expire") {
  Queue queue;
  const MonoTime start;
  queue.put("honest", {.address = "192.0.2.1", .seen = start});
  for (size_t i = 0; i < Queue::kCapacity + 10; ++i)
    queue.put(std::to_string(i), {.address = "[2001:db8::" + std::to_string(i) + "]", .seen = start + seconds(1)});
  CHECK(queue.current(start).size() == Queue::kCapacity);
  CHECK(queue.current(start).contains("honest"));
  CHECK(queue.current(start + 2 * Queue::kLifetime).empty());
}

}  // namespace skerry::enrollment

#include "lib/http/handshake_queue.h"

#include <doctest/doctest.h>

#include <deque>

using namespace skerry;
using namespace skerry::http;

namespace {

struct NamedHandshake : HandshakeQueue::Entry {
  std::string group;
};

struct QueueUnderTest {
  NamedHandshake& add(const std::string& group, size_t count = 1) {
    while (count-- > 0) {
      all.emplace_back().group = group;
      queue.push(all.back(), group);
    }
    return all.back();
  }
  // The groups of all steps that can be taken now, in their order.
  std::string pop_all() {
    std::string order;
    while (auto* next = static_cast<NamedHandshake*>(queue.pop(now))) order += next->group;
    return order;
  }

  HandshakeQueue queue;
  std::deque<NamedHandshake> all;
  MonoTime now = MonoTime() + seconds(100);
};

}  // namespace

TEST_CASE("handshake queue: groups take turns, and a removed handshake gets none") {
  QueueUnderTest q;
  q.queue.push(q.add("a", 4), "a");
  q.add("b", 2);
  q.queue.remove(q.add("c", 2));
  CHECK(q.pop_all() == "abcabaa");
  CHECK(q.queue.empty());
  CHECK(q.queue.next_opening() == MonoTime::max());
}

TEST_CASE("handshake queue: handshakes that have begun go first, but do not starve new ones") {
  QueueUnderTest q;
  q.add("a", 10);
  REQUIRE(q.pop_all().size() == 10);
  for (NamedHandshake& begun : q.all) q.queue.push(begun, "a");
  q.add("b", 4);
  CHECK(q.pop_all() == "aaaabaaaabaabb");
}

TEST_CASE("handshake queue: a group with a full window waits for an end or for the time, and no other group does") {
  constexpr auto kWindow = HandshakeQueue::kShortWindow;
  QueueUnderTest q;
  q.add("a", 100);
  CHECK(q.pop_all().size() == kWindow.size);
  CHECK(q.queue.next_opening() == q.now + kWindow.time);
  q.add("b");
  CHECK(q.pop_all() == "b");
  q.queue.push(q.all[3], "a");
  CHECK(q.pop_all() == "a");  // its second step
  q.queue.remove(q.all[3]);
  CHECK(q.pop_all() == "a");
  q.now += kWindow.time - milliseconds(1);
  CHECK(q.pop_all().empty());
  q.now += milliseconds(1);
  CHECK(q.pop_all().size() == kWindow.size);
}

TEST_CASE("handshake queue: clients that never answer begin 256 handshakes a second") {
  QueueUnderTest q;
  q.add("a", 2000);
  size_t begun = 0;
  for (const MonoTime end = q.now + seconds(3); q.now < end; q.now = q.queue.next_opening())
    begun += q.pop_all().size();
  CHECK(begun == 3 * 256);
}

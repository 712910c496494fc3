#include "net/podnet/address_watch.h"

#include <doctest/doctest.h>
#include <sched.h>
#include <unistd.h>

#include <condition_variable>
#include <mutex>
#include <thread>

#include "net/podnet/links.h"

using namespace skerry;
using namespace skerry::network;

TEST_CASE("address watch: a new address is heard of; ending it is at once") {
  if (geteuid() != 0) {
    MESSAGE("skipped: needs root");
    return;
  }
  std::thread([] {
    if (unshare(CLONE_NEWNET) != 0) {
      MESSAGE("skipped: cannot make namespaces here");
      return;
    }
    std::mutex mutex;
    std::condition_variable changed;
    int heard = 0;
    auto watch = AddressWatch::start([&] {
      std::lock_guard l(mutex);
      ++heard;
      changed.notify_all();
    });
    REQUIRE(watch.has_value());
    auto links = *Links::open();
    auto lo = links.find("lo");
    REQUIRE(links.set_up(lo->index));
    REQUIRE(links.add_address(lo->index, IpAddress::v4(0xc0000201), 32));
    std::unique_lock l(mutex);
    CHECK(changed.wait_for(l, std::chrono::seconds(60), [&] { return heard > 0; }));
  }).join();
}

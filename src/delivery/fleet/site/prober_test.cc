#include "delivery/fleet/site/prober.h"

#include <doctest/doctest.h>

namespace skerry::fleet::prober_test {

MonoTime at(int second) { return MonoTime(seconds(second)); }

TEST_CASE("prober: an idle site sends no probes") {
  Prober prober;
  prober.connected("a", milliseconds(10));
  CHECK_FALSE(prober.take_probe(at(0), at(100)));
  CHECK_FALSE(prober.has_timed_out(at(0), seconds(100), at(100)));
  CHECK(prober.next_check(at(0), at(100)) == MonoTime::max());
}

TEST_CASE("prober: a silent hub is given up after five seconds, and a slow one gets more time") {
  Prober prober;
  prober.connected("a", milliseconds(10));
  prober.set_on(true);
  CHECK_FALSE(prober.take_probe(at(0), at(1)));
  CHECK(prober.take_probe(at(0), at(2)));
  CHECK_FALSE(prober.take_probe(at(0), at(4)));
  CHECK_FALSE(prober.has_timed_out(at(0), seconds(4), at(4)));
  CHECK_FALSE(prober.has_timed_out(at(3), seconds(2), at(5)));
  CHECK_FALSE(prober.has_timed_out(at(0), milliseconds(100), at(5)));  // A large frame is arriving.
  CHECK(prober.has_timed_out(at(0), seconds(5), at(5)));

  prober.connected("a", milliseconds(10));
  CHECK(prober.take_probe(at(10), at(12)));
  CHECK_FALSE(prober.has_timed_out(at(10), seconds(5), at(15)));
  CHECK(prober.has_timed_out(at(10), seconds(8), at(18)));
  prober.connected("b", milliseconds(10));
  CHECK(prober.take_probe(at(20), at(22)));
  CHECK(prober.next_check(at(20), at(22)) == at(25));
}

}  // namespace skerry::fleet::prober_test

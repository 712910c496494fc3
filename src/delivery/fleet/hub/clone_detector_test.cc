#include "delivery/fleet/hub/clone_detector.h"

#include <doctest/doctest.h>

namespace skerry::fleet {

TEST_CASE("clone detector: only runs that keep displacing each other are clones") {
  const auto finds_clone = [](std::string_view runs, seconds later = {}) {
    CloneDetector detector;
    MonoTime now;
    for (const char run : runs) detector.connected({run}, "192.0.2.1", now += seconds(40), seconds(50));
    return !detector.fault(now + later).empty();
  };
  CHECK_FALSE(finds_clone("aaaaaa"));
  CHECK_FALSE(finds_clone("abcdef"));
  CHECK_FALSE(finds_clone("aba"));
  CHECK(finds_clone("abab"));
  CHECK(finds_clone("abcab"));
  CHECK_FALSE(finds_clone("abab", seconds(300)));
}

}  // namespace skerry::fleet

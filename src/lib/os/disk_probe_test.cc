#include "lib/os/disk_probe.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::os {

TEST_CASE("disk probe: it writes every 15 minutes, and at most once a minute on request") {
  const auto writes_in = [](seconds duration, bool is_requested) {
    const test_support::TempDir directory;
    DiskProbe probe(directory / "probe");
    std::string block;
    int writes = 0;
    for (seconds time(0); time < duration; time += seconds(15)) {
      REQUIRE(probe.run(MonoTime(time), is_requested));
      const std::string stored = read_file(directory / "probe").value();
      writes += std::exchange(block, stored) != stored;
    }
    CHECK(block.size() == 4096);
    return writes;
  };
  CHECK(writes_in(seconds(3600), false) == 4);
  CHECK(writes_in(seconds(300), true) == 5);
}

}  // namespace skerry::os

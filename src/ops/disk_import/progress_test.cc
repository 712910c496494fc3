#include "ops/disk_import/progress.h"

#include <doctest/doctest.h>

namespace skerry::disk_import {
namespace {

TEST_CASE("import progress: a line has the bytes, the percentage, the rate and the time left") {
  constexpr uint64_t kGiB = 1 << 30;
  CHECK(progress_line("Importing", kGiB, 4 * kGiB, seconds(32), 0) ==
        "Importing 25% 1.0 GiB/4.0 GiB, 32.0 MiB/s, 1m37s left");
  CHECK(progress_line("Importing", kGiB, 2 * kGiB, seconds(1), 80) ==
        "Importing [#####------] 50% 1.0 GiB/2.0 GiB, 1.0 GiB/s, 2s left");
  CHECK(progress_line("Importing", 0, 512, seconds(0), 0) == "Importing 0% 0 B/512 B");
  CHECK(progress_line("Importing", 600, 512, seconds(1), 0) == "Importing 100% 512 B/512 B, 512 B/s");
  for (size_t columns = 1; columns < 150; ++columns)
    CHECK(progress_line("Converting", 1, 999 * kGiB, seconds(1000), columns).size() < columns);
}

}  // namespace
}  // namespace skerry::disk_import

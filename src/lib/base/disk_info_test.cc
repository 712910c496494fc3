#include "lib/base/disk_info.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("disk info: of the file system below a folder; a folder that is not there has none") {
  auto root = disk_info("/");
  REQUIRE(root.has_value());
  CHECK(root->total > 0);
  CHECK(root->available <= root->total);
  CHECK(!disk_info("/nonexistent"));
}

#include "node/replication/set_aside.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::replication {
namespace {

TEST_CASE("set aside: a failed listing is an error, and not an empty list") {
  const test_support::TempDir root;
  const std::string copy = root / "pv";
  REQUIRE(os::make_dirs(copy));
  CHECK(copies_set_aside(copy).value().empty());
  REQUIRE(set_copy_aside(copy, WallTime(seconds(7))));
  CHECK(copies_set_aside(copy).value() == std::vector{root / "set_aside/pv_7"});
  CHECK(volumes_set_aside(root.path()).value().contains("pv"));

  const test_support::Unreadable fault(root / "set_aside");
  CHECK_FALSE(copies_set_aside(copy).has_value());
  CHECK_FALSE(volumes_set_aside(root.path()).has_value());
}

}  // namespace
}  // namespace skerry::replication

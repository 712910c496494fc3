#include "lib/os/set_aside.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::os {
namespace {

TEST_CASE("set aside: a file that cannot be examined is not reported as moved") {
  const test_support::TempDir directory;
  const std::string server = directory / "server", path = server + "/state.db";
  REQUIRE(make_dirs(server));
  CHECK(set_aside(path));
  REQUIRE(write_file_atomic(path, "objects"));
  const test_support::Unreadable fault(server);
  CHECK_FALSE(set_aside(path));
  CHECK_FALSE(free_old_name(path));
}

}  // namespace
}  // namespace skerry::os

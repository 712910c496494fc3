#include "lib/os/links.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

using namespace skerry;

TEST_CASE("links: the existing part of a path is resolved, and a dangling link is named") {
  const test_support::TempDir temporary;
  const std::string& root = temporary.path();
  REQUIRE(os::make_dirs(root + "/disk/data"));
  REQUIRE(symlink("disk/data", (root + "/data").c_str()) == 0);
  REQUIRE(symlink("absent/data", (root + "/dangling").c_str()) == 0);

  CHECK(os::real_path(root + "/data") == root + "/disk/data");
  CHECK(os::real_path(root + "/data/not/yet") == root + "/disk/data/not/yet");
  CHECK(os::real_path("/") == "/");
  CHECK(os::check_no_dangling_link(root + "/data/not/yet"));
  const Status made = os::make_dirs(root + "/dangling/agent/pods");
  REQUIRE_FALSE(made);
  CHECK(made.error().message.starts_with(root + "/dangling is a symbolic link to absent/data,"));
  CHECK(os::remove_tree(root));
}

#include "node/common/disk_use.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "node/common/files.h"

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("disk use: wide and deep trees are counted once, and links lead nowhere") {
  char name[] = "/tmp/skerry-disk-use-XXXXXX";
  const std::string top = ::mkdtemp(name);
  std::string deep = top;
  for (int i = 0; i < 300; ++i) {
    std::filesystem::create_directory(top + "/beside-" + std::to_string(i));
    std::filesystem::create_directory(deep += "/d");
  }
  std::filesystem::create_symlink("/usr", top + "/out");
  const DiskUse before = disk_use_below(top);
  CHECK(before.inodes == 602);
  REQUIRE(agent::write_file_atomic(deep + "/file", std::string(1 << 20, 'x')));
  std::filesystem::create_hard_link(deep + "/file", deep + "/same");
  CHECK((disk_use_below(top).bytes - before.bytes) / (1 << 20) == 1);
  CHECK(disk_use_below(top + "/out").inodes == 0);
  std::filesystem::remove_all(top);
}

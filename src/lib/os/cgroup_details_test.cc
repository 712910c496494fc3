#include "lib/os/cgroup_details.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

using namespace skerry;

TEST_CASE("cgroup details: a cgroup v2 has page cache, swap and I/O by device") {
  const test_support::TempDir mount;
  const std::string group = mount.path() + "/root/pod";
  REQUIRE(os::make_dirs(group));
  REQUIRE(os::write_file_atomic(group + "/memory.stat", "anon 1\nfile_mapped 2\nfile 4096\n"));
  REQUIRE(os::write_file_atomic(group + "/io.stat",
                                "4000:0 \n4000:1 rbytes=512 wbytes=8192 rios=1 wios=2 dbytes=7 dios=9\n"));
  const os::Cgroups cgroups("root", "30 1 0:26 / " + mount.path() + " rw - cgroup2 cgroup2 rw\n");
  const os::CgroupDetails details = os::read_cgroup_details(cgroups, "pod");
  CHECK(details.cache_bytes == 4096);
  CHECK(!details.swap_bytes);
  CHECK(details.io == std::vector<os::DeviceIo>{{"4000:1", 1, 512, 2, 8192}});
  REQUIRE(os::write_file_atomic(group + "/memory.swap.current", "12288\n"));
  CHECK(os::read_cgroup_details(cgroups, "pod").swap_bytes == 12288);
}

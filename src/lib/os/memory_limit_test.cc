#include "lib/os/memory_limit.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

using namespace skerry;

TEST_CASE("memory: the smallest limit of the control groups above counts, in both versions") {
  const std::string mount =
      (std::filesystem::temp_directory_path() / ("skerry-memory-" + std::to_string(getpid()))).string();
  auto put = [&](const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(mount + path).parent_path());
    std::ofstream(mount + path) << text << "\n";
  };
  put("/memory/a/memory.limit_in_bytes", "500");
  put("/memory/a/b/memory.limit_in_bytes", "9223372036854771712");
  put("/x/memory.max", "700");
  put("/x/y/memory.max", "max");
  put("/x/y/z/memory.max", "600");
  CHECK(os::memory_limit("9:cpu:/q\n4:memory:/a/b\n0::/\n", mount, 1000) == 500);
  CHECK(os::memory_limit("0::/x/y\n", mount, 1000) == 700);
  CHECK(os::memory_limit("0::/x/y/z\n", mount, 1000) == 600);
  CHECK(os::memory_limit("0::/x/y/z\n", mount, 100) == 100);
  CHECK(os::memory_limit("", mount, 1000) == 1000);
  CHECK(os::memory_limit("0::/../elsewhere\n", mount, 1000) == 1000);
  CHECK(os::memory_limit() > 0);
  std::filesystem::remove_all(mount);
}

// Any text as /proc/<pid>/mountinfo, in which pods choose some of the paths: a line gives at most one mount.
#include "lib/os/mounts.h"

#include <algorithm>
#include <cassert>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto mounts = skerry::os::parse_mountinfo(text);
  assert(std::ssize(mounts) <= std::ranges::count(text, '\n') + 1);
  return 0;
}

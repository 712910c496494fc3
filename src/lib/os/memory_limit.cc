#include "lib/os/memory_limit.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"

namespace skerry::os {

uint64_t memory_limit() {
  auto membership = read_file("/proc/self/cgroup", 65536);
  return memory_limit(membership ? *membership : std::string(), "/sys/fs/cgroup", memory_info().total);
}

uint64_t memory_limit(std::string_view membership, const std::string& mount, uint64_t total) {
  uint64_t limit = total;
  for (std::string_view line : split(membership, '\n')) {  // "9:memory:/a/b", and "0::/a/b" for version 2
    auto parts = split(line, ':');
    if (parts.size() < 3) continue;
    const bool v2 = parts[1].empty();
    if (!v2 && parts[1] != "memory") continue;
    std::string group(line.substr(parts[0].size() + parts[1].size() + 2));
    while (true) {
      auto text = read_file(mount + (v2 ? group + "/memory.max" : "/memory" + group + "/memory.limit_in_bytes"), 64);
      if (auto bytes = text ? parse_int(trim(*text)) : std::nullopt; bytes && *bytes > 0)
        limit = std::min(limit, static_cast<uint64_t>(*bytes));
      size_t slash = group.rfind('/');
      if (slash == std::string::npos || group.size() <= 1) break;
      group.resize(slash);
    }
  }
  return limit;
}

}  // namespace skerry::os

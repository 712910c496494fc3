// The counters of a cgroup that only monitoring reads, so that the node's own decisions do not pay for them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/os/cgroup.h"

namespace skerry::os {

struct DeviceIo {
  std::string device;
  uint64_t reads = 0, read_bytes = 0, writes = 0, written_bytes = 0;
  bool operator==(const DeviceIo&) const = default;
};

// What the kernel does not count is absent.
struct CgroupDetails {
  std::optional<uint64_t> cache_bytes, swap_bytes;
  std::vector<DeviceIo> io;  // Only with cgroups v2. Devices are named like "/dev/sda".
};

CgroupDetails read_cgroup_details(const Cgroups& cgroups, const std::string& group);

// Parses io.stat. Devices are named like "8:0".
std::vector<DeviceIo> parse_io_stat(std::string_view text);

}  // namespace skerry::os

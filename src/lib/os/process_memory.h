// The memory of processes as /proc reports it, for hosts where no cgroup controller counts it.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string_view>

namespace skerry::os {

struct ProcessMemory {
  uint64_t resident_bytes = 0, anonymous_bytes = 0;
};

// A page that several processes share is divided among them, so that sums over processes are right. Kernels without
// smaps_rollup count it for each of them. Returns zeros for a process that has exited.
ProcessMemory process_memory(pid_t pid);

// Parses /proc/<pid>/smaps_rollup or /proc/<pid>/status. Returns nothing if the text has no memory figures.
std::optional<ProcessMemory> parse_process_memory(std::string_view text);

}  // namespace skerry::os

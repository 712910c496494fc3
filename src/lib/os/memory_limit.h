// What memory this process may use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::os {

// The machine's memory, or what a control group above this process allows.
uint64_t memory_limit();
// The decision: `membership` as in /proc/self/cgroup, `mount` where control groups are.
uint64_t memory_limit(std::string_view membership, const std::string& mount, uint64_t total);

}  // namespace skerry::os

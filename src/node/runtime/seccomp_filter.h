// Compiled seccomp filters: programs in classic BPF.
//
// crun's filters compare the number of a system call with each known number in turn. When the kernel loads a filter, it
// runs it for every system call, with interrupts disabled, to find those that are always allowed. That takes 5 ms for
// the default profile. A binary search over ranges of numbers gives the same results in a few steps.
#pragma once

#include <linux/filter.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::runtime {

using SeccompFilter = std::vector<sock_filter>;

SeccompFilter decode_seccomp_filter(std::string_view bytes);  // Empty if the last instruction is incomplete.
std::string encode_seccomp_filter(const SeccompFilter& filter);

// Returns a filter with the same result for every architecture, system call and argument. Returns nothing if `filter`
// is invalid, uses instructions that libseccomp does not, or would not become shorter.
std::optional<SeccompFilter> shorten_seccomp_filter(const SeccompFilter& filter);

}  // namespace skerry::runtime

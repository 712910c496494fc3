// Confinement: a process that may compute, within limits, and speak on the descriptors that it has. Nothing else.
#pragma once

#include <chrono>
#include <cstdint>

#include "lib/base/result.h"

namespace skerry::os {

// For good, and before a second thread is started. From then on this process
//  - gets at most `memory_bytes` more than it has (but under a sanitizer, which maps far more than it uses),
//  - gets SIGXCPU after `processor_time`, and SIGKILL when the thread ends that has started it,
//  - is the first that the kernel kills when memory is short,
//  - is in the sandbox for rendering (sandbox.h), and can open nothing even without seccomp.
Status confine(uint64_t memory_bytes, std::chrono::seconds processor_time);

}  // namespace skerry::os

// The seccomp filters of helper processes. Other calls fail with EPERM and do not end the process, because libraries
// look for files that they can do without.
#pragma once

#include "lib/os/sandbox.h"

namespace skerry::os {

// Does nothing if the kernel has no seccomp filters.
Status filter_system_calls(Helper helper);

}  // namespace skerry::os

// Checks that this host can run a pod. It needs no image and no server.
#pragma once

#include <string>

#include "node/runtime/runtime.h"

namespace skerry::app {

// Runs the host's `sleep` and `true` in a sandbox with the namespaces, cgroups and seccomp filter of a pod, and removes
// it and `log_directory`.
Status run_test_pod(runtime::Runtime& runtime, const std::string& log_directory);

}  // namespace skerry::app

// How a shim runs crun, or another OCI runtime.
#pragma once

#include <sys/types.h>

#include <array>
#include <string>
#include <vector>

#include "node/runtime/shim_setup.h"

namespace skerry::runtime {

struct OciCommand {
  std::vector<std::string> arguments;
  std::vector<std::string> procs_files{};  // of the cgroups to run in
  bool mount_fix = false;                  // hides the v2 hierarchy of a hybrid layout
  std::array<int, 3> streams{-1, -1, -1};  // -1: /dev/null
  std::string new_bundle{};                // of a container that it creates
  pid_t beside = 0;                        // a process whose OOM score it takes
};

// The exit codes of a child that failed before it became the OCI runtime.
inline constexpr int kExitNoCgroup = 125, kExitNoBundle = 126;

// Returns the child's pid, or -1 with errno.
pid_t start_oci_runtime(const ShimArguments& args, const OciCommand& command);

// Does what `crun start` does for a container without poststart hooks, and saves its process. Returns false if the
// container does not wait for its start; `crun start` then gives the reason.
bool start_through_fifo(const ShimArguments& args, const std::string& container);

}  // namespace skerry::runtime

// Runs a container's program in the node's namespaces.
//
// An OCI runtime cannot do that: given the node's root, it would replace /dev/ptmx and mount over /dev/console. So it
// starts a privileged container whose only program is Skerry's launcher. The launcher enters the node's mount
// namespace, becomes the container's user and executes the program, which keeps the cgroup, the streams and the shim.
// A program with volumes gets a copy of that namespace, as a systemd service with BindPaths does.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {

// The launcher removes this file of the container's root when the namespace is ready for `exec`.
inline constexpr const char* kRawLauncherMarker = "/entering";

// Returns the OCI process of the launcher for the program's `process`. `host_pid` is any process in the node's mount
// namespace. `volumes` are in the order in which they must be mounted.
Json raw_launcher_process(const Json& process, const std::vector<Mount>& volumes, pid_t host_pid);

// Like the shim, the launcher is entered before any static constructor runs.
bool is_raw_launcher(int argc, char** argv);
int raw_launcher_main(char** argv);

}  // namespace skerry::runtime

// What a shim does once, before it serves its socket.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::runtime {

struct ShimArguments {
  std::string crun, crun_root, socket, netns, hostname, users;
  uint32_t first_id = 0;
  bool new_ipc = false, new_uts = false, share_pid = false, other_runtime = false;
  std::vector<std::string> sysctls;      // "net/ipv4/x=1": sysctl_file() has looked at them
  std::vector<std::string> procs_files;  // of the shims' cgroup
};

// Exits if they are not those of start_shim().
ShimArguments parse_shim_arguments(int argc, char** argv);

// Exits with a message that start_shim() returns as its error.
[[noreturn]] void fail_shim_start(const std::string& message);

// Moves the caller into the shims' cgroup and the pod's new namespaces, and sets those up. Exits on failure.
void enter_pod(const ShimArguments& args);

// Returns in a new process, which is a subreaper and has no standard streams. The old one prints its pid and exits.
void detach_shim();

// Starts process 1 of the pod's pid namespace (shareProcessNamespace). It only reaps, and ends with the shim.
// Returns when it has dropped its privileges, so that no container can trace it while it is root.
pid_t start_pod_init(const ShimArguments& args);

}  // namespace skerry::runtime

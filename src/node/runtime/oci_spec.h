// The OCI configuration of a container: what crun is told, as Kubernetes promises it to a pod.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "lib/os/cgroup.h"
#include "node/runtime/image_store.h"
#include "node/runtime/runtime.h"
#include "node/runtime/seccomp_cache.h"

namespace skerry::runtime {

struct SpecInput {
  const SandboxConfig& sandbox;
  const ContainerConfig& container;
  const ImageConfig& image;
  std::string rootfs;         // mounted
  std::string shm_directory;  // of the sandbox
  std::string pid_namespace;  // path; empty: a new one (or the host's with host_pid)
  const os::Cgroups& cgroups;
  std::string cgroup;                           // the container's group
  uint64_t capabilities = 0;                    // that may be given
  const SeccompCache* seccomp_cache = nullptr;  // only for the built-in crun
};

struct Spec {
  Json config;                            // config.json
  std::vector<std::string> device_rules;  // for Cgroups::allow_devices
  std::string uncached_seccomp;  // The key for the filter that crun will compile, if it belongs in the SeccompCache.
  // These are set by make_host_spec().
  std::string missing_program;  // Why the program will not start, if that is known.
  Json raw_process;             // A raw program's own process, which `exec` copies. config.json has its launcher's.
};

// Reads /etc/passwd and /etc/group in the root file system and makes the working directory there.
// Invalid: what the pod asks for cannot be (an unknown user, no command).
Result<Spec> make_spec(const SpecInput& input);

// process.json of an exec: the container's process with other arguments.
Json make_exec_process(const Json& container_config, const std::vector<std::string>& command, bool tty,
                       TerminalSize size = {});

}  // namespace skerry::runtime

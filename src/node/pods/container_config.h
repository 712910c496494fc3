// From a pod's spec to what the runtime is told: resources, users, mounts, capabilities. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "node/common/qos.h"
#include "node/pods/env.h"
#include "node/runtime/runtime.h"
#include "node/volumes/volumes.h"

namespace skerry::agent {

runtime::SandboxConfig make_sandbox_config(const Json& pod, uint32_t attempt, const std::string& hostname,
                                           const std::string& log_directory);

struct ContainerInputs {
  const Json& pod;
  const Json& container;
  uint32_t attempt = 0;
  const runtime::ImageInfo& image;
  const Environment& environment;
  MachineMemory machine{};
  std::string seccomp_directory;
  bool seccomp_default = true;  // RuntimeDefault where neither pod nor container says a profile
};
// Everything but mounts. Errors are those of CreateContainerConfigError (runAsNonRoot).
Result<runtime::ContainerConfig> make_container_config(const ContainerInputs& in);
// Is the volume of a kind whose content is the node's (ConfigMap, Secret, downward API, projected)? No container may
// write to it.
bool is_read_only_volume(const Json& pod, std::string_view volume);
// volumeMounts with their host paths; sub paths are expanded and bound.
Result<std::vector<runtime::Mount>> make_mounts(const ContainerInputs& in, const MountedVolumes& mounted,
                                                Volumes& volumes);
// volumeDevices with their devices on the host.
Status add_volume_devices(const Json& container, const MountedVolumes& mounted, std::vector<runtime::Device>& devices);

}  // namespace skerry::agent

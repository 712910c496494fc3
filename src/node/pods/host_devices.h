// Resolves the hostPath volumes of a container at its start, and notices when a device among them has been replaced.
#pragma once

#include <string>
#include <vector>

#include "node/pods/pod_sync.h"
#include "node/volumes/volumes.h"

namespace skerry::agent {

// The label of a container that maps the paths of its devices to their device_identity() at its start.
inline constexpr const char* kHostDevicesLabel = "hostDevices";

// Checks the types of the volumes that the container mounts. As with kubelet, the first container of a sandbox also
// waits for those of the others. A missing device without a type becomes an empty directory of the pod, because one on
// the host would keep the device from returning. Returns the value of kHostDevicesLabel, which is empty without
// devices.
Result<std::string> resolve_host_paths(const PodSync& sync, const Json& container, MountedVolumes& volumes);

// The containers that have to restart to get a device that has appeared, or has returned under another number.
std::vector<Plan::Kill> with_replaced_devices(const PodSync& sync);

}  // namespace skerry::agent

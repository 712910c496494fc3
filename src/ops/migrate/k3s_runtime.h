// k3s's containerd, through the CRI: its images, and the graceful stop of its containers.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Returns the value of Record::containerd. It fails unless k3s's own containerd runs.
Result<std::vector<std::string>> describe_containerd();

// Copies the images that Skerry lacks. It fails only for an image that a running container uses.
Status copy_images(const Record& record);

// k3s must have stopped. It runs the preStop hooks, and gives each pod its grace period. Pods with CSI or NFS volumes
// stop first, because other pods may serve those volumes.
Status stop_k3s_containers(const Record& record);

// Whether any process is in the cgroup of a kubelet's pod.
bool has_k3s_pod_processes();

}  // namespace skerry::migrate

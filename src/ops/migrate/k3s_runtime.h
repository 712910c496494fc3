// k3s's containerd, through the CRI: its images, and the graceful stop of its containers.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

inline constexpr char kContainerdSocket[] = "/run/k3s/containerd/containerd.sock";
bool is_containerd_running();

// Returns the value of Record::containerd. It fails unless k3s's own containerd runs.
Result<std::vector<std::string>> describe_containerd();
// The same from k3s's layout, for an agent that does not start containerd because its server is gone.
Result<std::vector<std::string>> usual_containerd(const std::string& k3s_dir);

// Copies the images that Skerry lacks. It fails only for an image that a running container uses, unless it is forced.
// `k3s_has_server` is false if k3s cannot start containerd any more.
Status copy_images(const Record& record, bool k3s_has_server);

// For the next two, k3s must have stopped. They run the preStop hooks, and give each pod its grace period.
// The first stops only the pods with CSI or NFS volumes, and unmounts those.
Status release_network_volumes(const Record& record);
Status stop_k3s_containers(const Record& record);

}  // namespace skerry::migrate

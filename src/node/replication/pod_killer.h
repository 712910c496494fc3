// Kills the containers of pods, without the runtime and without waiting for them.
#pragma once

#include <string>
#include <vector>

#include "lib/os/cgroup.h"

namespace skerry::replication {

// A process that waits for its volume exits only when that request has failed, but it runs no code before.
void kill_pods(const os::Cgroups& cgroups, const std::vector<std::string>& pod_uids);

}  // namespace skerry::replication

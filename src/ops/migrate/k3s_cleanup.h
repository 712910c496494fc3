// Removes what a stopped k3s leaves in the kernel: processes, mounts, interfaces and packet filter rules.
//
// k3s-killall.sh is not used. Some versions unmount the user's disks below the data directory, it misses the shims of a
// data directory that is a link, and it withdraws Tailscale's routes, by which a remote site may be reached.
#pragma once

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Whether a container or a shim of k3s's containerd has a process.
bool has_k3s_pod_processes();
bool has_skerry_pod_processes();

// It kills those processes, so stop the containers first. It can be repeated.
Status clean_up_after_k3s(const Record& record);

}  // namespace skerry::migrate

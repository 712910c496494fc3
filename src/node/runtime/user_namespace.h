// User namespaces of pods: ids 0 to 65535 inside are a range of the machine's that nobody else has.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>

#include "lib/base/result.h"

namespace skerry::runtime {

// Above what /etc/subuid and systemd give away, below 2^31, which some programs take for negative.
inline constexpr uint32_t kIdsOfPod = 65536, kFirstPodId = 0x70000000, kPodRanges = 4000;

// The root of such a pod may not enter Skerry's directories. So the OCI runtime, in a mount namespace of its own, is
// shown the container's bundle in a place that every machine has, and that such a pod takes nothing from.
inline constexpr const char* kBundleInReach = "/dev/shm";
bool bring_bundle_in_reach(const std::string& bundle);

using UserRanges = std::map<std::string, uint32_t>;  // pod uid -> first id
// The range that the pod has, or the lowest that is free.
Result<uint32_t> take_user_range(UserRanges& ranges, const std::string& pod_uid);

// These three fork: for the shim, which has one thread. `path` is where the user namespace is bound.
Status make_user_namespace(uint32_t first_id, const std::string& path);
// The caller moves into new network, UTS and IPC namespaces that belong to it, and stays the machine's root.
Status enter_namespaces_owned_by(const std::string& path);
// As fork(); the child is root in it, and process 1 of a new process namespace.
pid_t fork_first_process_in(const std::string& path);

// Shows `source`, and what is mounted below, at `target` with the owners that it has on disk to those in the namespace.
Status mount_with_mapped_ids(const std::string& source, const std::string& target, const std::string& path);

}  // namespace skerry::runtime

// The root file system of a host program or a virtual machine: the node's programs and libraries, read-only, around
// whatever the container's image has (docs/workloads/mixed-workloads.md).
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::runtime {

struct HostRoot {
  std::string rootfs;                       // It is mounted and writable. What it already has is not replaced.
  bool with_opt = false;                    // Whether the directories in /opt are shown too.
  std::vector<std::string> private_paths;   // These stay hidden, wherever they are.
  std::vector<std::string> mount_points{};  // Those that are missing must not be created in the node's directories.
};

// Creates links and temporary directories in the root, and returns the OCI mounts that must precede all others.
Result<Json> prepare_host_root(const HostRoot& root);

// Copies the node's /etc/passwd and /etc/group, so that user names resolve as they do on the node.
Status copy_host_accounts(const std::string& rootfs);

// Creates the directory if the root lacks it, and gives it and its subdirectories to the container's user. Files keep
// their owner, because the overlay would copy them.
Status give_directory_to(const std::string& rootfs, const std::string& directory, uid_t uid, gid_t gid);

// Whether a file of the node, given by its real path, is in a directory that host programs see.
bool is_shown_to_host_programs(const std::string& path);

}  // namespace skerry::runtime

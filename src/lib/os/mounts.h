// Mounts: what is mounted, and mounting and unmounting it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::os {

struct MountEntry {
  std::string root;  // within the file system
  std::string mount_point;
  std::string type;  // "overlay", "cgroup2"
  std::string source;
  std::string options;  // of the superblock
  bool shared = false;  // propagates to its peers
  std::string device;   // "major:minor"
};

// Lines of /proc/<pid>/mountinfo; malformed ones are left out.
std::vector<MountEntry> parse_mountinfo(std::string_view text);
Result<std::vector<MountEntry>> list_mounts();
std::string as_in_mount_table(const std::string& path);  // As MountEntry::mount_point would have it.
Result<bool> has_mount_at(const std::string& path);
bool is_mount_point(const std::string& path);  // Also false if the mount table cannot be read.

Status mount_at(const std::string& source, const std::string& target, const std::string& type, unsigned long flags,
                const std::string& options);

enum class BindPropagation {
  kFromSource,  // Nothing that is mounted or unmounted at the target affects the source.
  kBothWays,    // For `mountPropagation: Bidirectional`. Only unmount_below() may remove such a mount.
};
Status bind_mount(const std::string& source, const std::string& target, bool recursive = false,
                  BindPropagation propagation = BindPropagation::kFromSource);
// `lower` topmost first. With upper empty the mount is read-only.
Status mount_overlay(const std::vector<std::string>& lower, const std::string& upper, const std::string& work,
                     const std::string& target, const std::string& more_options = "");
// Lazily; fine if nothing is mounted there.
Status unmount(const std::string& target);
// Everything mounted at or below `prefix`, innermost first. What is mounted below the source of a bind mount stays.
Status unmount_below(const std::string& prefix);

}  // namespace skerry::os

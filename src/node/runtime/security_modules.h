// AppArmor and SELinux, for the containers that get a profile or a label.
#pragma once

#include <string>
#include <string_view>

#include "node/runtime/runtime.h"

namespace skerry::runtime {

bool has_apparmor();
// The profile is in the kernel; Skerry's own is put there by the machine's apparmor_parser, from a file in `scratch`.
Status need_apparmor_profile(const std::string& name, const std::string& scratch);

struct SeLinuxLabels {
  std::string process, files;  // empty: none
};
// Pure. What is not asked for is as in the policy container-selinux, with two categories that follow from the pod.
Result<SeLinuxLabels> selinux_labels(const SeLinux& wanted, std::string_view pod_uid);
// The same if the container asks and the machine has a policy. Invalid where that does not know them.
Result<SeLinuxLabels> selinux_labels_here(const ContainerConfig& container, std::string_view pod_uid);
// All at `path` and below, without following links or entering other file systems.
Status relabel(const std::string& path, const std::string& label);

}  // namespace skerry::runtime

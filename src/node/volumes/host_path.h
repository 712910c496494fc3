// hostPath volumes. What is at such a path can change at any time, so it is checked at each start of a container.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::agent {

// In the run directory. It has the directories that containers get in place of missing devices.
inline constexpr const char* kMissingDevicesDirectory = "/missing-devices";

struct HostPath {
  std::string path, type;
};

// Checks the type, and creates what it asks for. Nothing is created for a volume without a type.
// It refuses the path of a local-path volume whose disk file is not mounted.
Status check_host_path(const HostPath& source);

// Whether udev or the kernel decides what is at the path.
bool is_device_path(const std::string& path);
// Whether it is /dev, or lies in one of the directories that udev fills.
bool is_udev_directory(const std::string& path);

// Differs when a bind mount of the path would lead to another device or directory. It is empty if nothing is there.
std::string device_identity(const std::string& path);

}  // namespace skerry::agent

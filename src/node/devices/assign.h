// Which devices of one plugin each container of a pod gets. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::agent {

using DeviceIds = std::set<std::string>;
using DeviceAssignment = std::map<std::string, DeviceIds>;  // by container

struct DeviceNeed {
  std::string container;
  size_t count = 0;
  bool passes_on = false;  // an init container that ends: those behind it use its devices again
};
// In the order in which they start, without those that get the resource through a ResourceClaim.
std::vector<DeviceNeed> device_needs(const Json& pod, const std::string& resource);

// The plugin's advice, of which is taken what is available.
using PreferDevices =
    std::function<Result<DeviceIds>(const DeviceIds& available, const DeviceIds& required, size_t count)>;
// `free`: healthy, and no other pod's. Containers keep what they had `before` where they can. `prefer` may be null.
Result<DeviceAssignment> assign_devices(const std::string& resource, const std::vector<DeviceNeed>& needs,
                                        DeviceIds free, const DeviceAssignment& before, const PreferDevices& prefer);

}  // namespace skerry::agent

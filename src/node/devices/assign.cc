#include "node/devices/assign.h"

#include <algorithm>

#include "kube/api/extended_resources.h"
#include "kube/api/pod.h"

namespace skerry::agent {

std::vector<DeviceNeed> device_needs(const Json& pod, const std::string& resource) {
  std::vector<DeviceNeed> needs;
  for (const bool init : {true, false})
    for (const Json& container : json::list_of(json::find(pod, "spec"), init ? "initContainers" : "containers")) {
      const int64_t count = api::Quantity::from_json(json::find(container, {"resources", "limits", resource})).value();
      if (count <= 0 || !api::extended_requests_of(pod, json::str(container, "name"), resource).empty()) continue;
      needs.push_back({json::str(container, "name"), static_cast<size_t>(std::min<int64_t>(count, INT32_MAX)),
                       init && !api::is_sidecar(container)});
    }
  return needs;
}

Result<DeviceAssignment> assign_devices(const std::string& resource, const std::vector<DeviceNeed>& needs,
                                        DeviceIds free, const DeviceAssignment& before, const PreferDevices& prefer) {
  DeviceAssignment assignment;
  DeviceIds passed_on;  // come first: the scheduler has counted them once
  for (const DeviceNeed& need : needs) {
    if (free.size() < need.count)
      return Error(Reason::kConflict, "requested number of devices unavailable for " + resource + ". Requested: " +
                                          std::to_string(need.count) + ", Available: " + std::to_string(free.size()));
    DeviceIds& ids = assignment[need.container];
    const auto take_from = [&](const DeviceIds& some) {
      for (const std::string& id : some)
        if (ids.size() < need.count && free.contains(id)) ids.insert(id);
    };
    take_from(passed_on);
    if (const auto had = before.find(need.container); had != before.end()) take_from(had->second);
    if (prefer && ids.size() < need.count) take_from(TRY(prefer(free, ids, need.count)));
    take_from(free);
    for (const std::string& id : ids) {
      if (need.passes_on) passed_on.insert(id);
      else free.erase(id);
    }
  }
  return assignment;
}

}  // namespace skerry::agent

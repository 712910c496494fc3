#include "control/scheduler/devices/binding.h"

#include <set>

#include "kube/api/devices.h"

namespace skerry::scheduler {

DeviceBinding device_binding(const Json& claim, WallTime now) {
  bool waiting = false;
  for (const Json& result : api::allocated_devices(claim)) {
    std::set<std::string> met;
    for (const Json& status : json::list_of(json::find(claim, "status"), "devices"))
      if (api::device_id(status) == api::device_id(result))
        for (const Json& condition : json::list_of(status, "conditions"))
          if (json::str(condition, "status") == "True") met.insert(json::str(condition, "type"));
    for (const std::string& type : json::strings(json::find(result, "bindingFailureConditions")))
      if (met.contains(type)) return DeviceBinding::kFailed;
    for (const std::string& type : json::strings(json::find(result, "bindingConditions")))
      waiting = waiting || !met.contains(type);
  }
  if (!waiting) return DeviceBinding::kReady;
  const auto since = parse_rfc3339(json::str(claim, {"status", "allocation", "allocationTimestamp"}));
  return since && *since <= now - std::chrono::minutes(10) ? DeviceBinding::kFailed : DeviceBinding::kWaiting;
}

}  // namespace skerry::scheduler

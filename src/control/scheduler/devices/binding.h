// Devices that have to be attached to a node first say by conditions in their claim's status when a pod may follow.
#pragma once

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::scheduler {

enum class DeviceBinding { kReady, kWaiting, kFailed };
// Also failed: still waiting ten minutes after the allocation.
DeviceBinding device_binding(const Json& claim, WallTime now);

}  // namespace skerry::scheduler

// The allocator: which devices of a node serve the claims of a pod, all of them together. Pure.
//
// It takes the first combination that fits, and goes back on a choice when a later request cannot be served. That can
// take longer than anybody lives, and claims are written by tenants: so all work is paid from a budget.
#pragma once

#include <cstdint>
#include <vector>

#include "control/scheduler/devices/demand.h"
#include "control/scheduler/devices/inventory.h"
#include "lib/base/random.h"

namespace skerry::scheduler {

inline constexpr size_t kMostDevicesOfClaim = 32;  // the API's
inline constexpr size_t kMostDevicesOfPod = 256;   // ours: the depth of the search

// In steps of CEL, for one pod: on all nodes together, and on one, so that a hard one leaves some for the others.
inline constexpr uint64_t kDeviceStepsOfPod = 40'000'000, kDeviceStepsOnNode = 4'000'000;

// Points into the demands and the inventory.
struct ChosenDevice {
  size_t claim;  // index of its demand
  const DeviceWish* wish;
  OfferedDevice device;
  api::ResourceAmounts consumed;
};
using DeviceChoice = std::vector<ChosenDevice>;

// The error's message is the reason why the node will not do, for the pod's event.
Result<DeviceChoice> allocate_devices(const std::vector<DeviceDemand>& demands, const DeviceInventory& inventory,
                                      const Json& node, uint64_t& steps_left);

// status.allocation for demands[claim].
Json allocation_of(const std::vector<DeviceDemand>& demands, size_t claim, const DeviceChoice& choice,
                   const std::string& node, Random& random);

}  // namespace skerry::scheduler

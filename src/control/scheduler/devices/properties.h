// Attributes and capacities of a device, and what a request takes of the latter. Pure.
#pragma once

#include <optional>

#include "control/scheduler/devices/inventory.h"

namespace skerry::scheduler {

// With its type: {"int": 1}; null if it has none. A name without a domain is one of the driver's.
const Json& attribute_of(const OfferedDevice& device, const std::string& name);

// What a request for these amounts (capacity.requests) consumes of each capacity of a device that can be shared, as its
// policies round it; of any other device, nothing. No value: the device cannot serve it even when it is free.
std::optional<api::ResourceAmounts> capacity_taken(const OfferedDevice& device, const Json& requested);
bool has_capacity_for(const OfferedDevice& device, const api::ResourceAmounts& consumed,
                      const api::ResourceAmounts& more);

}  // namespace skerry::scheduler

// Decides whether a block device may be formatted, and formats it.
#pragma once

#include <chrono>
#include <string>

#include "node/sync/node_state.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

inline constexpr std::chrono::hours kDiskToolPatience{1};

// The type of its file system, or empty if it is blank. A device that is unreadable or has other content is an error.
Result<std::string> content_of_device(const std::string& device, const VolumeUse& use);

// Notes that the volume's device has a file system with the data of the use's claim.
void record_device(const VolumeUse& use, NodeState& state);
// Refuses a recorded device. A file system whose first sectors were overwritten looks blank, but can often be repaired.
Status format_device(const std::string& device, const std::string& type, const VolumeUse& use, const NodeState& state);

}  // namespace skerry::agent

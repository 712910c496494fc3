// Housekeeping: what has to be done now and then: rotating container logs, removing images when the disk fills.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "node/common/options.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

// Renames logs that grew beyond the limit to "<n>.log.<time>", tells the shim to open a new one, keeps so many per
// container. `log_file` gives a container's log path.
void rotate_logs(runtime::Runtime& runtime, const AgentOptions& options,
                 const std::function<std::string(const runtime::ContainerInfo&)>& log_file,
                 const std::string& time_suffix);

// Pure: the time in the name of the next rotated log. It is `now`, unless the clock was set back: then one that sorts
// just behind `last`, as the newest log would otherwise be taken for the oldest.
std::string next_rotation(const std::string& last, const std::string& now);

int disk_used_percent(const std::string& directory);

// Images that no pod needs go, the largest first, until no more than that part of the disk is used; but only those that
// a registry has at this moment. Waits for the network.
void collect_images(runtime::Runtime& runtime, const std::string& directory, int down_to_percent,
                    const std::set<std::string>& in_use);

}  // namespace skerry::agent

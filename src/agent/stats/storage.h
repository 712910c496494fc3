// What a reading says of disks.
#pragma once

#include <string>

#include "agent/stats/reading.h"

namespace skerry::agent {

void read_node_storage(NodeReading& node, const std::string& data_dir);

}  // namespace skerry::agent

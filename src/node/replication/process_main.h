// The process of one copy (control.h). It outlives Skerry, as shims do, so I/O continues through a restart.
#pragma once

#include <string>
#include <vector>

namespace skerry::replication {

int process_main(const std::vector<std::string>& arguments);

}  // namespace skerry::replication

// The witness among the members (src/store/raft/witness): adding it, and what an administrator is told of it.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "store/raft/node.h"

namespace skerry::app {

// Makes its record, adds it, and waits a few seconds until each server has said whether it reaches it. Fine if it is
// the witness already. `address`: a folder, or HOST[:PORT] with a `token`.
Status add_witness(raft::Node& node, const std::string& address, const std::string& token);

// Pure; a sentence each.
std::vector<std::string> witness_warnings(const raft::witness::Report& report, const raft::Members& members);

}  // namespace skerry::app

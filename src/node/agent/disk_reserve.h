// The node's reserve: a file that holds some of the disk, and goes when nothing else is left. So the node can start,
// renew its certificate and restart containers on a disk that somebody has filled who cannot be evicted.
#pragma once

#include <string>

namespace skerry::agent {

inline constexpr const char* kReserveFile = "reserve";

// `directory`: the agent's. Both do nothing unless the disk is all but full, or has room to spare again.
void spend_reserve_if_needed(const std::string& directory);
void hold_reserve_if_possible(const std::string& directory);

}  // namespace skerry::agent

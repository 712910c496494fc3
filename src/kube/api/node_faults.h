// The names by which a Node shows faults of its machine (docs/edge/host-changes.md).
#pragma once

#include <string>

namespace skerry::api::node_faults {

inline constexpr const char* kDiskCondition = "DiskFailure";
inline constexpr const char* kDiskTaint = "skerry.io/disk-failure";
inline constexpr const char* kShuttingDown = "node is shutting down";  // The message of the condition Ready.

// Annotations, see node/agent/machine_claim.h. The last two are a random word and a machine's address.
inline constexpr const char* kMachine = "skerry.io/machine";
inline constexpr const char* kMachineClaim = "skerry.io/machine-claim";
inline constexpr const char* kDuplicateMachine = "skerry.io/duplicate-machine";
inline constexpr const char* kDuplicateReason = "DuplicateMachine";

inline std::string duplicate_message(const std::string& stopped_address, const std::string& running_address) {
  return "A second machine, at " + stopped_address +
         ", has this node's identity, probably from a cloned disk. It stops its pods, and the machine at " +
         running_address + " continues";
}

}  // namespace skerry::api::node_faults

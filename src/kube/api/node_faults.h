// The names by which a Node shows faults of its machine (docs/edge/host-changes.md).
#pragma once

namespace skerry::api::node_faults {

inline constexpr const char* kDiskCondition = "DiskFailure";
inline constexpr const char* kDiskTaint = "skerry.io/disk-failure";

// Annotations, see node/agent/machine_claim.h. The last two are a random word and a machine's address.
inline constexpr const char* kMachine = "skerry.io/machine";
inline constexpr const char* kMachineClaim = "skerry.io/machine-claim";
inline constexpr const char* kDuplicateMachine = "skerry.io/duplicate-machine";
inline constexpr const char* kDuplicateReason = "DuplicateMachine";

}  // namespace skerry::api::node_faults

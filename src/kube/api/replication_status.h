// What follows from the record of a synchronously replicated volume (kube/api/replication.h), and the conditions in
// which the server reports it on the claim.
#pragma once

#include <set>
#include <string>

#include "kube/api/object.h"
#include "kube/api/replication.h"
#include "kube/api/view.h"

namespace skerry::api::replication {

// Every bound claim has this condition. It is true while at least two copies exist and all are in sync, and its message
// lists the state of each copy.
inline constexpr const char* kReplicated = "Replicated";
// These are either true or absent. Each is also a reason of kReplicated.
inline constexpr const char* kDegraded = "Degraded";  // A copy is not in sync.
inline constexpr const char* kLastCopy = "LastCopy";  // Only one copy is in sync.
// The reason of kDegraded while all copies that are not in sync are new or catching up.
inline constexpr const char* kSyncing = "Syncing";

// Whether the Node has the annotation kCapable. It is not parsed.
inline bool is_capable(const Object& node) { return annotations_in(node)[kCapable] == "true"; }

// The nodes that may mount the volume: those whose copy is in sync, or any with a copy while the volume is still blank.
// A copy with a problem is among them only while it is mounted or no other is left.
inline std::set<std::string> nodes_with_data(const Record& record) {
  const bool blank = !record.formatted && record.count_in_sync() == 0;
  std::set<std::string> nodes, failed;
  for (const Copy& copy : record.copies) {
    const bool usable = copy.problem.empty() || (record.attached && record.primary == copy.node);
    if (copy.in_sync || (blank && !copy.removing)) (usable ? nodes : failed).insert(copy.node);
  }
  return nodes.empty() ? failed : nodes;
}

}  // namespace skerry::api::replication

// What follows from the record of a synchronously replicated volume (kube/api/replication.h), and the conditions in
// which the server reports it on the claim.
#pragma once

#include <set>
#include <string>

#include "kube/api/object.h"
#include "kube/api/replication.h"

namespace skerry::api::replication {

// Every bound claim has this condition. It is true while at least two copies exist and all are in sync, and its message
// lists the state of each copy.
inline constexpr const char* kReplicated = "Replicated";
// These are either true or absent. Each is also a reason of kReplicated.
inline constexpr const char* kDegraded = "Degraded";  // A copy is not in sync.
inline constexpr const char* kLastCopy = "LastCopy";  // Only one copy is in sync.

// Whether the Node has the annotation kCapable. It is not parsed.
inline bool is_capable(const Object& node) {
  static const std::string member = std::string("\"") + kCapable + "\":\"true\"";
  return node.bytes()->find(member) != std::string::npos;
}

// The nodes that may mount the volume: those whose copy is in sync, or any with a copy while the volume is still blank.
inline std::set<std::string> nodes_with_data(const Record& record) {
  const bool blank = !record.formatted && record.count_in_sync() == 0;
  std::set<std::string> nodes;
  for (const Copy& copy : record.copies)
    if (copy.in_sync || (blank && !copy.removing)) nodes.insert(copy.node);
  return nodes;
}

}  // namespace skerry::api::replication

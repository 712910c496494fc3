// The part of NodeRestriction that guards the records of synchronously replicated volumes (kube/api/replication.h).
// Pure. Each function returns why the write is refused, or an empty string.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::admission {

// For any write of a PersistentVolume. `before` is null for a creation. `node` is the writer if that is a node.
std::string record_refusal(const Json& before, const Json& after, const std::string& node);

// For a node's write of its own Node: only the server says which volumes have a copy there.
std::string copy_annotation_refusal(const Json& before, const Json& after);

}  // namespace skerry::admission

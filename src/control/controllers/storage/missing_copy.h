// Decides the claim condition NotReplicated: why an asynchronously replicated volume has no current copy. Pure.
#pragma once

#include <functional>
#include <string>

#include "kube/api/object.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct MissingCopy {
  std::string reason{}, message{};  // empty if the volume has a copy, or is not meant to have one
  bool is_expected = false;         // for a new volume, which is no reason for a warning
};

// Returns null for a node that does not exist.
using FindNode = std::function<api::ObjectPtr(const std::string& name)>;

// `storage_class` is null if it does not exist.
MissingCopy missing_copy(const Json& volume, const Json& storage_class, const FindNode& find_node);

bool is_replicated_class(const Json& storage_class);
// Whether this node takes part in node backups and is not known to be unreachable. `node` may be null.
bool is_available_peer(const api::ObjectPtr& node);

}  // namespace skerry::controllers

// When a pod of a silent node has surely stopped (kube/api/autonomy.h), and what is done then.
#pragma once

#include <optional>

#include "kube/client/cache.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

// Pure: for how long the pod must have been marked. Nothing: its node has promised nothing, so it may run for ever.
std::optional<milliseconds> stopped_after(const Json& pod);

// Frees the pod's CSI volumes for other nodes and removes it, so that its name is free too. Conflict if it is not as it
// is given any more: its node may be back. `volumes` has the index api::storage::kByClaim.
Status take_from_node(client::Client& client, const client::Cache& volumes, const api::ObjectPtr& pod,
                      const std::string& now);

}  // namespace skerry::controllers

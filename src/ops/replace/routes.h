// The route of the kubelet API on which backup peers and replacement nodes reach this node.
#pragma once

#include "node/common/kubelet_routes.h"
#include "ops/replace/steward.h"

namespace skerry::estate {

// The route exists only while node backups are enabled. `steward` must outlive the kubelet API server.
void add_routes(agent::KubeletRoutes& routes, Steward& steward);

}  // namespace skerry::estate

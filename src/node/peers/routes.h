// The route of the kubelet API on which a node serves its peers.
#pragma once

#include "node/common/kubelet_routes.h"
#include "node/peers/neighbours.h"

namespace skerry::neighbours {

// Only other nodes of the cluster are allowed on this route. `peers` must outlive the kubelet API server.
void add_routes(agent::KubeletRoutes& routes, Neighbours& peers);

}  // namespace skerry::neighbours

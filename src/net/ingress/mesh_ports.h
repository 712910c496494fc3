// New connections on the mesh's two ports (kube/api/mesh.h). The loop's thread only.
#pragma once

#include "net/ingress/backend.h"
#include "net/ingress/proxy_protocol.h"

namespace skerry::ingress {

// The kernel has redirected it from a pod of this node. It is relayed to where it was going, or, if that is a Service
// with routes, served as HTTP.
void take_captured(Switchboard& board, http::Transport transport, const Ends& ends);
// From the proxy of another node (mesh_link.h).
void take_tunnel(Switchboard& board, http::Transport transport, const Ends& ends);

}  // namespace skerry::ingress

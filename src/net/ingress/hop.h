// Hop: the beginning of a connection to a pod, directly or through the mesh. The loop's thread only.
#pragma once

#include <memory>

#include "net/ingress/backend.h"

namespace skerry::ingress {

struct Hop {
  http::Transport transport{};  // connecting; it has no socket after a failure
  std::unique_ptr<MeshLink> link{};
  bool is_denied = false;  // by a policy, which says nothing against the pod
  bool lacks_key = false;  // The pod's node has not published one yet.
};

// The ingress uses a tunnel only to a pod of the mesh, and not if the target has TLS of its own.
bool needs_tunnel(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client);
Hop open_hop(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client);

}  // namespace skerry::ingress

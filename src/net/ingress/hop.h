// Hop: the beginning of a connection to a pod, directly or through the mesh. The loop's thread only.
#pragma once

#include <memory>

#include "net/ingress/backend.h"

namespace skerry::ingress {

struct Hop {
  http::Transport transport{};       // connecting; it has no socket after a failure
  std::unique_ptr<MeshLink> link{};  // null outside the mesh
  bool is_denied = false;            // by a policy, which says nothing against the pod
};

// The ingress uses the mesh for the Services of its namespaces, unless the target has TLS of its own.
Hop open_hop(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client);

}  // namespace skerry::ingress

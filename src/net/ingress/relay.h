// Relays: a client's connection and one to a pod, between which bytes pass as they are. A reset on one side is a reset
// on the other. The loop's thread only.
#pragma once

#include <array>

#include "net/ingress/backend.h"
#include "net/ingress/proxy_protocol.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

// Whose turn it is among the stream's targets. Null: the client is refused.
BackendPtr next_backend(const Switchboard& board, const Stream& stream, const IpAddress& client);

// The client's side, without a transport as yet. Null: the client is refused.
std::shared_ptr<Wire> make_relay(Switchboard& board, const Stream& stream, const Visitor& visitor, const Ends& ends);

// For a connection of the mesh: it never times out. If the visitor has come through a tunnel, the relay answers its
// request (mesh_link.h).
std::shared_ptr<Wire> make_mesh_relay(Switchboard& board, http::Transport transport, BackendPtr backend,
                                      const Visitor& visitor, std::string pod_token = "");

// The client's and the pod's side of such a relay, without transports as yet, for a request that was upgraded.
std::array<std::shared_ptr<Wire>, 2> make_upgraded_relay(Wires& wires, const std::string& client, BackendPtr backend);

}  // namespace skerry::ingress

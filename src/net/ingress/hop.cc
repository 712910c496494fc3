#include "net/ingress/hop.h"

#include <utility>

#include "kube/api/mesh.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {

bool needs_tunnel(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client) {
  if (!board.mesh || !board.mesh->state.is_remote_pod(endpoint.address)) return false;
  const policy::MeshState& state = board.mesh->state;
  // A new pod can be an endpoint before its identity is known.
  return client.address || (!target.tls && (state.is_member(endpoint.address) ||
                                            state.namespaces.contains(api::split_key(target.service).first)));
}

Hop open_hop(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client) {
  const Mesh* mesh = board.mesh.get();
  policy::Flow flow{client.address, endpoint.address, endpoint.port, client.identity, client.peer_key};
  auto direct = std::make_unique<MeshLink>(flow, "");
  if (!direct->may_begin(mesh)) return {.is_denied = true};
  if (!needs_tunnel(board, target, endpoint, client))
    return {http::Transport(dial(endpoint, false).release()), std::move(direct)};
  const policy::MeshState::Peer* peer = mesh->state.peer_of(flow.to);
  if (peer == nullptr || peer->key.empty()) return {.lacks_key = true};  // never in plain text instead
  http::Transport transport(dial({policy::bridge_address_in(peer->range), api::mesh::kTunnelPort}, false).release());
  if (transport.fd() < 0 || !transport.use_tls(mesh->client_tls, false)) return {};
  flow.peer_key = peer->key;
  return {std::move(transport), std::make_unique<MeshLink>(flow, write_tunnel_request(with_source(flow, mesh->state)))};
}

}  // namespace skerry::ingress

#include "net/ingress/hop.h"

#include <utility>

#include "kube/api/mesh.h"
#include "lib/base/ip_families.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {

Hop open_hop(const Switchboard& board, const Target& target, const Endpoint& endpoint, const MeshClient& client) {
  const auto connect_to = [](const Endpoint& to) { return http::Transport(dial(to, false).release()); };
  const Mesh* mesh = board.mesh.get();
  policy::Flow flow{client.address, endpoint.address, endpoint.port, client.identity, client.peer_key};
  if (!flow.from) {
    const IpRange* own = mesh != nullptr ? of_family(mesh->state.own_ranges, flow.to) : nullptr;
    if (own == nullptr || target.tls || !mesh->state.namespaces.contains(api::split_key(target.service).first))
      return {connect_to(endpoint)};
    flow.from = policy::bridge_address_in(*own);
  }
  if (mesh == nullptr || !mesh->state.allows(flow)) return {.is_denied = true};
  const bool needs_tunnel = mesh->state.is_remote_pod(flow.to);
  const policy::MeshState::Peer* peer = mesh->state.peer_of(flow.to);
  if (needs_tunnel && (peer == nullptr || peer->key.empty())) return {};  // never in plain text instead
  Hop hop{
      connect_to(needs_tunnel ? Endpoint{policy::bridge_address_in(peer->range), api::mesh::kTunnelPort} : endpoint)};
  if (hop.transport.fd() < 0 || (needs_tunnel && !hop.transport.use_tls(mesh->client_tls, false))) return {};
  if (needs_tunnel) flow.peer_key = peer->key;
  hop.link = std::make_unique<MeshLink>(std::move(flow), needs_tunnel);
  return hop;
}

}  // namespace skerry::ingress

// MeshLink: what the mesh needs to know of a connection to a pod. The loop's thread only.
//
// A pod on another node is reached through a tunnel to that node's proxy: one TLS 1.3 connection, on which both sides
// show the certificate whose hash their Node has. The client then sends one line, and waits for one byte:
//
//   "SOURCE DESTINATION PORT IDENTITY\n"    the identity is "namespace/service account", or empty for the ingress
//   'A' | 'D'                               connected, and the pod's bytes follow; or denied by a policy
//
// If the pod does not accept the connection, the tunnel is closed without an answer.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "lib/http/transport.h"
#include "net/policy/mesh_state.h"

namespace skerry::ingress {

inline constexpr char kTunnelConnected = 'A', kTunnelDenied = 'D';
inline constexpr size_t kMaxTunnelRequestBytes = 512;

// Both are pure, and leave out the peer's key. A line has no newline.
std::string write_tunnel_request(const policy::Flow& flow);
std::optional<policy::Flow> parse_tunnel_request(std::string_view line);

// The mesh as the proxy knows it. It is replaced as a whole.
struct Mesh {
  policy::MeshState state;
  http::SslContext client_tls, server_tls;
};

// The contexts accept any certificate, and no dates: whoever uses one compares mesh_key_of() with the peer's Node.
Status set_mesh_certificate(Mesh& mesh, const http::ServerTls& own);
std::string mesh_key_of(const http::Transport& established);

// With the address that the ingress has in the filters, if it has no source address.
policy::Flow with_source(policy::Flow flow, const policy::MeshState& state);

// Whose connection it is, as far as the destination is left out. Without an address it is the ingress's.
struct MeshClient {
  IpAddress address{};
  std::string identity{}, peer_key{};
  bool speaks_http2 = false;
};

class MeshLink {
 public:
  // `request`: the line for a tunnel; empty without one.
  MeshLink(policy::Flow flow, std::string request) : flow(std::move(flow)), request_(std::move(request)) {}

  // After the TLS handshake, until it returns kDone or fails. Without a tunnel, it is done at once.
  http::Transport::Io open(http::Transport& transport);
  bool was_denied() const { return was_denied_; }
  bool has_tunnel() const { return !request_.empty(); }
  // Null: there is no mesh. The second is for an open connection, also one of the ingress that is older than the mesh.
  bool may_begin(const Mesh* mesh) const;
  bool may_continue(const Mesh* mesh) const;

  const policy::Flow flow;  // The ingress's has no source address.

 private:
  const std::string request_;
  bool has_asked_ = false, was_denied_ = false;
};

}  // namespace skerry::ingress

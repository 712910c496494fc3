#include "net/ingress/mesh_link.h"

#include <openssl/ssl.h>

#include <utility>

#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::ingress {

std::string write_tunnel_request(const policy::Flow& flow) {
  return flow.from.str() + " " + flow.to.str() + " " + std::to_string(flow.port) + " " + flow.identity;
}

std::optional<policy::Flow> parse_tunnel_request(std::string_view line) {
  const auto words = split(line, ' ');
  if (words.size() != 4) return std::nullopt;
  const auto from = IpAddress::parse(words[0]), to = IpAddress::parse(words[1]);
  const int64_t port = parse_int(words[2]).value_or(0);
  if (!from || !to || port < 1 || port > UINT16_MAX) return std::nullopt;
  return policy::Flow{*from, *to, static_cast<uint16_t>(port), std::string(words[3])};
}

Status set_mesh_certificate(Mesh& mesh, const http::ServerTls& own) {
  mesh.server_tls = TRY(http::make_server_context(own));
  mesh.client_tls =
      TRY(http::make_client_context({.cert_pem = own.cert_pem, .key_pem = own.key_pem, .insecure = true}));
  for (SSL_CTX* context : {mesh.server_tls.get(), mesh.client_tls.get()}) {
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set1_groups_list(context, "X25519");
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    SSL_CTX_set_cert_verify_callback(
        context, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
    // A tunnel that is cut must not look like the end of the stream.
    SSL_CTX_clear_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_read_ahead(context, 1);
  }
  return {};
}

std::string mesh_key_of(const http::Transport& established) {
  const auto peer = established.peer();
  return peer ? crypt::sha256_hex(peer->der) : "none";
}

policy::Flow with_source(policy::Flow flow, const policy::MeshState& state) {
  if (const IpRange* own = flow.from ? nullptr : of_family(state.own_ranges, flow.to))
    flow.from = policy::bridge_address_in(*own);
  return flow;
}

bool MeshLink::may_continue(const Mesh* mesh) const {
  return mesh != nullptr ? mesh->state.lets_continue(with_source(flow, mesh->state)) : may_begin(nullptr);
}

bool MeshLink::may_begin(const Mesh* mesh) const {
  return mesh != nullptr ? mesh->state.allows(with_source(flow, mesh->state)) : !flow.from && !has_tunnel();
}

http::Transport::Io MeshLink::open(http::Transport& transport) {
  using Outcome = http::Transport::Io;
  if (!has_tunnel()) return Outcome::kDone;
  size_t size = 0;
  if (!std::exchange(has_asked_, true)) {
    if (mesh_key_of(transport) != flow.peer_key) return Outcome::kFailed;
    // The socket is new, so it takes the whole line.
    std::string line = request_ + "\n";
    const iovec part{line.data(), line.size()};
    if (transport.write(&part, 1, nullptr, size) != Outcome::kDone || size != line.size()) return Outcome::kFailed;
  }
  char answer = 0;
  const Outcome read = transport.read(&answer, 1, size);
  if (read != Outcome::kDone) return read;
  was_denied_ = answer == kTunnelDenied;
  return answer == kTunnelConnected ? Outcome::kDone : Outcome::kFailed;
}

}  // namespace skerry::ingress

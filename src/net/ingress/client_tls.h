// TLS towards clients. All connections begin with one context; what a client is shown and asked for is put into its
// own handshake, as its ClientHello has been read before. The loop's thread only, but for what comes first.
#pragma once

#include "lib/http/transport.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

// Certificates, and lists of those that are revoked. With a text that cannot be read nothing is valid.
std::shared_ptr<const Authorities> read_authorities(const std::string& pem);

// One tenant's huge key would hold up everybody's requests at each handshake.
Status check_key_size(const http::SslContext& certificate);

// A handshake holds a whole chain, ours or the other side's, for as long as the other side likes.
inline constexpr size_t kMostChainBytes = 32 << 10;
Status check_chain_size(const std::string& cert_pem, const std::string& key_pem);

// Of a Secret with tls.crt and tls.key, within those bounds. The server asks too, so that a Gateway's status says what
// nodes will do.
Result<http::SslContext> certificate_of(const Json& secret);

struct TlsTerms {
  std::string name{};
  std::vector<http::SslContext> certificates{};  // none: the proxy's own
  enum class Then { kHttp, kStream, kAcme } then = Then::kHttp;
  std::optional<ClientCheck> clients{};
  std::shared_ptr<const Authorities> authorities{};  // of those
  ssl_st* ssl = nullptr;                             // the transport's, from the first step to the first read
};

class ClientTls {
 public:
  explicit ClientTls(http::SslContext own);
  ClientTls(const ClientTls&) = delete;

  // As Transport::handshake, with the same terms each time.
  http::Transport::Io step(http::Transport& transport, TlsTerms& terms, MonoTime now);

 private:
  const http::SslContext own_;
  TlsTerms* stepping_ = nullptr;
  MonoTime keys_made_{};
};

// After the handshake: header fields that tell a pod of the client's certificate, under ingress-nginx's names.
std::string certificate_fields(const TlsTerms& terms);

}  // namespace skerry::ingress

// PodTls: the TLS contexts with which pods are spoken to. They are made beside the proxy, and kept while they are used.
#pragma once

#include <functional>

#include "lib/http/tls.h"
#include "lib/json/json.h"
#include "net/ingress/table.h"

namespace skerry::ingress {

// With what `trust.secret` has. Pure.
Result<Trust> with_secret(Trust trust, const Json& secret);

// For one thread at a time.
class PodTls {
 public:
  using SystemCas = std::function<std::string()>;
  // Without `system_cas`, OpenSSL reads the host's files.
  explicit PodTls(SystemCas system_cas = {}) : system_cas_(std::move(system_cas)) {}

  // Whoever makes a connection of it keeps it until that ends.
  Result<http::SslContext> context_for(const Trust& trust, bool http2);
  // `secret` is the one that the target's Trust names, or null if that does not exist.
  Result<http::SslContext> context_of(const Target& target, const Json& secret);
  void forget_the_unused();

 private:
  SystemCas system_cas_;
  std::map<Target, http::SslContext> made_;
};

}  // namespace skerry::ingress

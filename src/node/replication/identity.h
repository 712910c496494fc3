// Identity: the key pair with which a copy authenticates itself to the others.
//
// A copy's ID is the hash of its public key, and the volume's record lists the IDs. So no certificate can expire while
// a site is offline, no secret passes through the server, and removing a copy from the record locks it out.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::replication {

class Identity {
 public:
  static constexpr size_t kKeyBytes = 32;
  // `key` is an Ed25519 private key, which is any kKeyBytes random bytes.
  static Result<Identity> from_key(std::string_view key);

  const std::string& id() const { return id_; }
  // For TLS 1.3 in either role. It demands a certificate, but leaves it to the caller to check peer_id().
  SSL_CTX* tls() const { return tls_.get(); }
  // After the handshake. Empty if the peer has shown no Ed25519 key.
  static std::string peer_id(const SSL* connection);

 private:
  Identity() = default;
  std::string id_;
  std::shared_ptr<SSL_CTX> tls_;
};

}  // namespace skerry::replication

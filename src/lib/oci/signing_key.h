// SigningKey: a public key that verifies cosign signatures. It is immutable, so any thread may use it.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::oci {

class SigningKey {
 public:
  // Reads all PEM blocks of a file. Fails unless there is one, and each is an ECDSA key of at least 256 bits, an RSA
  // key of at least 2,048 bits, or an Ed25519 key. Errors never quote the text, which may be a private key.
  static Result<std::vector<SigningKey>> parse(std::string_view pem);

  bool verifies(std::string_view message, std::string_view signature) const;
  // The digest of the key's DER encoding, as "sha256:<hex>".
  const std::string& fingerprint() const { return fingerprint_; }

 private:
  SigningKey() = default;
  static Result<SigningKey> from_der(std::string_view der);

  std::shared_ptr<EVP_PKEY> key_;
  std::string fingerprint_;
};

}  // namespace skerry::oci

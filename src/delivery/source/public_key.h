// PublicKey: the arithmetic of signatures, by OpenSSL. Numbers are bytes, the highest first.
#pragma once

#include "lib/base/hash.h"

namespace skerry::source {

// One that is malformed or weak verifies nothing.
class PublicKey {
 public:
  static PublicKey rsa(std::string_view modulus, std::string_view exponent);  // of at least 2,048 bits
  static PublicKey ecdsa(const char* curve, std::string_view point);          // "P-256"
  static PublicKey ed25519(std::string_view point);

  // `hash` is null for Ed25519. `second`: ECDSA's s, after its r.
  bool verifies(const EVP_MD* hash, std::string_view message, std::string_view signature,
                std::string_view second = {}) const;

 private:
  std::shared_ptr<EVP_PKEY> key_;
};

std::string padded_number(std::string_view number, size_t size);

}  // namespace skerry::source

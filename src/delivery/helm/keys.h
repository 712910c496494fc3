// Private keys that depend on nothing but the numbers they are given, so that a release keeps its certificates.
// (OpenSSL's own generators draw on the machine.)
#pragma once

#include "kube/auth/openssl.h"
#include "lib/base/random.h"

namespace skerry::helm {

// Null where OpenSSL fails.
auth::KeyPtr rsa_key(Random& random, size_t bits);
auth::KeyPtr ecdsa_key(Random& random);  // P-256
auth::KeyPtr ed25519_key(Random& random);

// "RSA PRIVATE KEY", "EC PRIVATE KEY" or "PRIVATE KEY".
Result<std::string> key_text(const EVP_PKEY* key);

}  // namespace skerry::helm

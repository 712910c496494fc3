// Encrypts bytes for the holder of an X25519 key. It does not authenticate the sender.
//
// The result is an ephemeral public key, followed by an AES-GCM box (box.h) under the HMAC-SHA256 of the shared secret,
// keyed with both public keys. All keys have 32 bytes, and any 32 random bytes are a private key.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::crypt {

inline constexpr size_t kX25519KeyBytes = 32;

Result<std::string> x25519_public_key(std::string_view private_key);
Result<std::string> x25519_shared_secret(std::string_view private_key, std::string_view public_key);

// A box opens only with the `purpose` that it was sealed with.
Result<std::string> seal_to_key(std::string_view public_key, std::string_view purpose, std::string_view text,
                                Random& random);
Result<std::string> unseal_with_key(std::string_view private_key, std::string_view purpose, std::string_view sealed);

}  // namespace skerry::crypt

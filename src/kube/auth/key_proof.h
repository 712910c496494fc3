// KeyProof: how a machine shows that it has the key with which it was enrolled as a node.
//
// That key (Ed25519) signs nothing else and is no key of TLS. A proof names the key of TLS that is to be certified, so
// whoever gets hold of one, or has a node sign another cluster's challenge, gets a certificate that he cannot use.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::auth {

inline constexpr size_t kNodeKeyBytes = 32;  // of the private one, which is any such bytes, and of the public one

// On the Secret that is a machine's claim to its name: its public key, base64; "true" if a TPM seals the private one.
inline constexpr const char* kNodeKeyAnnotation = "skerry.io/node-key";
inline constexpr const char* kNodeKeySealedAnnotation = "skerry.io/node-key-sealed";

Result<std::string> public_node_key(std::string_view private_key);
// Of a key of TLS: DER, as certificates have it.
Result<std::string> public_key_of(std::string_view private_key_pem);

struct KeyProof {
  std::string challenge;
  std::string tls_key_hash;  // sha256_hex of public_key_of()
  std::string signature;

  static Result<KeyProof> make(std::string_view private_key, std::string_view node, std::string challenge,
                               std::string_view tls_public_key);
  bool is_by(std::string_view public_key, std::string_view node) const;

  // As the secret of a join token.
  std::string format() const;
  static Result<KeyProof> parse(std::string_view text);
};

// A server's, which remembers none: each says when it was made. They are good for two minutes of the monotonic clock.
std::string make_challenge(std::string_view secret, MonoTime now);
bool is_fresh_challenge(std::string_view challenge, std::string_view secret, MonoTime now);

}  // namespace skerry::auth

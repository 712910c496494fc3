// The hashes with which k3s reserves node names: "$1:HEXSALT:LOG2N:R:P:BASE64", computed by scrypt.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::auth {

// The Secret in kube-system whose key "hash" has the hash of a node's password.
std::string k3s_password_secret(std::string_view node);

// `k3s token create` puts its bootstrap tokens into this group.
inline constexpr std::string_view kK3sNodeTokenGroup = "system:bootstrappers:k3s:default-node-token";

struct K3sPasswordHash {
  std::string salt, key;
  uint64_t n = 0, r = 0;

  // Nothing if the text is malformed, or if a check would cost more than with k3s's parameters, 15:8:1.
  static std::optional<K3sPasswordHash> parse(std::string_view text);
  // A check takes up to 32 MiB, so the process runs one at a time. Call it only for an authenticated client.
  Result<bool> matches(std::string_view password) const;
};

}  // namespace skerry::auth

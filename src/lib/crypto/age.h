// Decryption of age files (age-encryption.org/v1) that are addressed to X25519 keys.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::crypt {

struct AgeKey {
  std::string secret;  // 32 bytes
};

// What age-keygen writes: lines "AGE-SECRET-KEY-1...", and comments. An error never quotes the text.
Result<std::vector<AgeKey>> parse_age_keys(std::string_view text);
// Binary or armored. Forbidden if it is for none of the keys, BadRequest if it is malformed or has been changed.
Result<std::string> age_decrypt(std::string_view file, const std::vector<AgeKey>& keys);

}  // namespace skerry::crypt

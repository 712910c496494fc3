// XSalsa20-Poly1305, as NaCl's secretbox puts them together, by libsodium.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::crypt {

inline constexpr size_t kSalsaKey = 32, kSalsaNonce = 24, kSalsaTag = 16;

// Tag and ciphertext.
Result<std::string> salsa_seal(std::string_view key, std::string_view nonce, std::string_view text);
Result<std::string> salsa_open(std::string_view key, std::string_view nonce, std::string_view sealed);

}  // namespace skerry::crypt

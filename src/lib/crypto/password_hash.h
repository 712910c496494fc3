// Password hashes as in htpasswd files.
//
// libcrypt computes bcrypt ($2a$, $2b$, $2y$), MD5-crypt ($1$) and SHA-crypt ($5$, $6$). It lacks $apr1$, {SHA}, {SSHA}
// and {PLAIN}, which are implemented here and in crypt_fallback.h. Its other schemes are not accepted: DES cannot be
// distinguished from a plaintext password, and a scrypt or yescrypt hash can demand any amount of memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::crypt {

// These limit the CPU time that the author of a hash can demand for one check.
inline constexpr int64_t kMaxBcryptCost = 14, kMaxShaCryptRounds = 500'000;

// Returns whether the scheme is one of the above, with valid parameters within the limits. It computes no hash.
bool is_supported_password_hash(std::string_view hash);

// Can take seconds. An unsupported hash matches nothing. With libcrypt's schemes, neither does a password that
// contains a NUL byte or has 512 bytes or more.
bool password_matches(const std::string& password, std::string_view hash);

// Returns "$2a$10$...". `salt` has 16 bytes and `cost` is 4 to 31. A NUL byte in the password is an error.
Result<std::string> bcrypt(const std::string& password, std::string_view salt, unsigned cost = 10);

}  // namespace skerry::crypt

// MD5-crypt and SHA-crypt for the hashes that libcrypt cannot compute: Apache's $apr1$, and those whose salt has a
// space, a non-ASCII byte or any of !*:;\ (`openssl passwd -salt` writes them, and released versions accept them).
//
// Both functions return the last field of the hash. `scheme` is its first field, such as "apr1" or "6".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::crypt {

std::string md5_crypt_checksum(std::string_view scheme, const std::string& password, const std::string& salt);
std::string sha_crypt_checksum(std::string_view scheme, const std::string& password, const std::string& salt,
                               int64_t rounds);

}  // namespace skerry::crypt

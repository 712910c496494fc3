// OpenSSL's HMAC and authenticated ciphers on strings.
#pragma once

#include <openssl/evp.h>

#include <optional>
#include <string>
#include <string_view>

namespace skerry::crypt {

inline const unsigned char* data_of(std::string_view s) { return reinterpret_cast<const unsigned char*>(s.data()); }
inline unsigned char* data_of(std::string& s) { return reinterpret_cast<unsigned char*>(s.data()); }

std::string hmac_sha256(std::string_view key, std::string_view bytes);
bool same_secret(std::string_view a, std::string_view b);  // in constant time

// AES-GCM or ChaCha20-Poly1305; `sealed` ends with its tag of 16 bytes. Nothing if any of it is not as it was sealed.
std::optional<std::string> open_authenticated(const EVP_CIPHER* cipher, std::string_view key, std::string_view nonce,
                                              std::string_view name, std::string_view sealed);

}  // namespace skerry::crypt

// Box: bytes sealed with a key, by the methods that Kubernetes has for what lies on a disk, in the same form.
//
// AES-GCM also binds the text to its place in the store: moved elsewhere it does not open. AES-CBC and
// XSalsa20-Poly1305 do not, and AES-CBC does not even notice a change; they are here for who comes with such keys.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::crypt {

enum class Method : uint8_t { kNone, kAesGcm, kAesCbc, kSecretBox };
// "identity", "aesgcm", "aescbc", "secretbox"
std::string_view method_name(Method method);
// How long a key may be, in bytes.
bool fits_method(Method method, size_t key_bytes);

// `name`: what the text is. The nonce is random, so a key is good for some billion texts.
Result<std::string> seal(Method method, std::string_view key, std::string_view name, std::string_view text,
                         Random& random);
// InternalError where it was sealed with another key, as something else, or has been changed.
Result<std::string> unseal(Method method, std::string_view key, std::string_view name, std::string_view sealed);

// A key made of a secret that people may know. Slow, so that it cannot be guessed quickly.
Result<std::string> key_from_secret(std::string_view secret, std::string_view salt);

}  // namespace skerry::crypt

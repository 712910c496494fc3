#include "lib/crypto/primitives.h"

#include <openssl/hmac.h>

#include <memory>

namespace skerry::crypt {

// Fails only for want of memory.
std::string hmac_sha256(std::string_view key, std::string_view bytes) {
  std::string out(32, '\0');
  if (!HMAC(EVP_sha256(), key.empty() ? "" : key.data(), static_cast<int>(key.size()), data_of(bytes), bytes.size(),
            data_of(out), nullptr))
    throw std::bad_alloc();
  return out;
}

bool same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::optional<std::string> open_authenticated(const EVP_CIPHER* cipher, std::string_view key, std::string_view nonce,
                                              std::string_view name, std::string_view sealed) {
  constexpr size_t kTag = 16;
  if (sealed.size() < kTag || std::ssize(key) != EVP_CIPHER_get_key_length(cipher)) return std::nullopt;
  std::string out(sealed.size() - kTag, '\0'), tag(sealed.substr(out.size()));
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owned(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* context = owned.get();
  int size = 0;
  const bool ok =
      context && EVP_DecryptInit_ex(context, cipher, nullptr, nullptr, nullptr) == 1 &&
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_IVLEN, static_cast<int>(nonce.size()), nullptr) == 1 &&
      EVP_DecryptInit_ex(context, nullptr, nullptr, data_of(key), data_of(nonce)) == 1 &&
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTag, tag.data()) == 1 &&
      (name.empty() || EVP_DecryptUpdate(context, nullptr, &size, data_of(name), static_cast<int>(name.size())) == 1) &&
      EVP_DecryptUpdate(context, data_of(out), &size, data_of(sealed), static_cast<int>(out.size())) == 1 &&
      EVP_DecryptFinal_ex(context, data_of(tag), &size) == 1;
  if (!ok) return std::nullopt;
  return out;
}

}  // namespace skerry::crypt

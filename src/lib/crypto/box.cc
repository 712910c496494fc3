#include "lib/crypto/box.h"

#include <openssl/evp.h>

#include <memory>

#include "lib/crypto/primitives.h"
#include "lib/crypto/salsa.h"

namespace skerry::crypt {
namespace {

constexpr size_t kGcmNonce = 12, kGcmTag = 16, kCbcVector = 16;
constexpr int kRounds = 200'000;  // about a third of a second on a small board

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_CIPHER_CTX, FreeContext>;

const EVP_CIPHER* aes(Method method, size_t key_bytes) {
  const bool gcm = method == Method::kAesGcm;
  if (key_bytes == 16) return gcm ? EVP_aes_128_gcm() : EVP_aes_128_cbc();
  if (key_bytes == 24) return gcm ? EVP_aes_192_gcm() : EVP_aes_192_cbc();
  return gcm ? EVP_aes_256_gcm() : EVP_aes_256_cbc();
}

Error broken() { return internal_error("OpenSSL does not encrypt"); }
Error does_not_open() { return internal_error("it does not open"); }

Result<std::string> aes_seal(Method method, std::string_view key, std::string_view name, std::string_view text,
                             std::string nonce) {
  const bool gcm = method == Method::kAesGcm;
  const Context context(EVP_CIPHER_CTX_new());
  std::string out(text.size() + kCbcVector, '\0');
  int named = 0, written = 0, last = 0;
  if (!context ||
      EVP_EncryptInit_ex(context.get(), aes(method, key.size()), nullptr, data_of(key), data_of(nonce)) != 1)
    return broken();
  if (gcm && EVP_EncryptUpdate(context.get(), nullptr, &named, data_of(name), static_cast<int>(name.size())) != 1)
    return broken();
  if (EVP_EncryptUpdate(context.get(), data_of(out), &written, data_of(text), static_cast<int>(text.size())) != 1 ||
      EVP_EncryptFinal_ex(context.get(), data_of(out) + written, &last) != 1)
    return broken();
  out.resize(static_cast<size_t>(written + last));
  if (gcm) {
    std::string tag(kGcmTag, '\0');
    if (EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kGcmTag, tag.data()) != 1) return broken();
    out += tag;
  }
  return nonce + out;
}

Result<std::string> aes_unseal(Method method, std::string_view key, std::string_view name, std::string_view sealed) {
  const bool gcm = method == Method::kAesGcm;
  const size_t nonce_size = gcm ? kGcmNonce : kCbcVector, tag_size = gcm ? kGcmTag : 0;
  if (sealed.size() < nonce_size + tag_size) return does_not_open();
  const std::string_view nonce = sealed.substr(0, nonce_size);
  std::string tag(sealed.substr(sealed.size() - tag_size));
  sealed = sealed.substr(nonce_size, sealed.size() - nonce_size - tag_size);
  const Context context(EVP_CIPHER_CTX_new());
  std::string out(sealed.size() + kCbcVector, '\0');
  int named = 0, written = 0, last = 0;
  if (!context ||
      EVP_DecryptInit_ex(context.get(), aes(method, key.size()), nullptr, data_of(key), data_of(nonce)) != 1)
    return broken();
  if (gcm && (EVP_DecryptUpdate(context.get(), nullptr, &named, data_of(name), static_cast<int>(name.size())) != 1 ||
              EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kGcmTag, tag.data()) != 1))
    return broken();
  if (EVP_DecryptUpdate(context.get(), data_of(out), &written, data_of(sealed), static_cast<int>(sealed.size())) != 1 ||
      EVP_DecryptFinal_ex(context.get(), data_of(out) + written, &last) != 1)
    return does_not_open();
  out.resize(static_cast<size_t>(written + last));
  return out;
}

}  // namespace

std::string_view method_name(Method method) {
  constexpr std::string_view kNames[] = {"identity", "aesgcm", "aescbc", "secretbox"};
  return kNames[static_cast<size_t>(method)];
}

bool fits_method(Method method, size_t key_bytes) {
  if (method == Method::kNone) return key_bytes == 0;
  return key_bytes == 32 || (method != Method::kSecretBox && (key_bytes == 16 || key_bytes == 24));
}

Result<std::string> seal(Method method, std::string_view key, std::string_view name, std::string_view text,
                         Random& random) {
  if (!fits_method(method, key.size())) return internal_error("the key does not fit the method");
  if (method == Method::kNone) return std::string(text);
  if (method != Method::kSecretBox)
    return aes_seal(method, key, name, text, random.bytes(method == Method::kAesGcm ? kGcmNonce : kCbcVector));
  const std::string nonce = random.bytes(kSalsaNonce);
  return nonce + TRY(salsa_seal(key, nonce, text));
}

Result<std::string> unseal(Method method, std::string_view key, std::string_view name, std::string_view sealed) {
  if (!fits_method(method, key.size())) return internal_error("the key does not fit the method");
  if (method == Method::kNone) return std::string(sealed);
  if (method != Method::kSecretBox) return aes_unseal(method, key, name, sealed);
  if (sealed.size() < kSalsaNonce) return does_not_open();
  return salsa_open(key, sealed.substr(0, kSalsaNonce), sealed.substr(kSalsaNonce));
}

Result<std::string> key_from_secret(std::string_view secret, std::string_view salt) {
  std::string key(32, '\0');
  if (PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()), data_of(salt), static_cast<int>(salt.size()),
                        kRounds, EVP_sha256(), static_cast<int>(key.size()), data_of(key)) != 1)
    return broken();
  return key;
}

}  // namespace skerry::crypt

#include "lib/crypto/sealed_box.h"

#include <openssl/err.h>

#include <memory>

#include "lib/crypto/box.h"
#include "lib/crypto/primitives.h"

namespace skerry::crypt {
namespace {

using X25519Key = std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)>;

X25519Key x25519_private_key(std::string_view bytes) {
  return {EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, data_of(bytes), bytes.size()), EVP_PKEY_free};
}

Error invalid_x25519_key() {
  ERR_clear_error();
  return {Reason::kBadRequest, "invalid X25519 key"};
}

}  // namespace

Result<std::string> x25519_public_key(std::string_view private_key) {
  const X25519Key key = x25519_private_key(private_key);
  size_t size = kX25519KeyBytes;
  std::string bytes(size, '\0');
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), data_of(bytes), &size) != 1) return invalid_x25519_key();
  return bytes;
}

Result<std::string> x25519_shared_secret(std::string_view private_key, std::string_view public_key) {
  const X25519Key ours = x25519_private_key(private_key);
  const X25519Key theirs(EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, data_of(public_key), public_key.size()),
                         EVP_PKEY_free);
  const std::unique_ptr<EVP_PKEY_CTX, void (*)(EVP_PKEY_CTX*)> context(
      ours ? EVP_PKEY_CTX_new(ours.get(), nullptr) : nullptr, EVP_PKEY_CTX_free);
  size_t size = kX25519KeyBytes;
  std::string shared(size, '\0');
  if (!theirs || !context || EVP_PKEY_derive_init(context.get()) != 1 ||
      EVP_PKEY_derive_set_peer(context.get(), theirs.get()) != 1 ||
      EVP_PKEY_derive(context.get(), data_of(shared), &size) != 1)
    return invalid_x25519_key();
  return shared;
}

Result<std::string> seal_to_key(std::string_view public_key, std::string_view purpose, std::string_view text,
                                Random& random) {
  const std::string ephemeral = random.bytes(kX25519KeyBytes);
  const std::string share = TRY(x25519_public_key(ephemeral));
  const std::string shared = TRY(x25519_shared_secret(ephemeral, public_key));
  const std::string box =
      TRY(seal(Method::kAesGcm, hmac_sha256(share + std::string(public_key), shared), purpose, text, random));
  return share + box;
}

Result<std::string> unseal_with_key(std::string_view private_key, std::string_view purpose, std::string_view sealed) {
  const std::string share(sealed.substr(0, kX25519KeyBytes));
  const std::string shared = TRY(x25519_shared_secret(private_key, share));
  const std::string own = TRY(x25519_public_key(private_key));
  return unseal(Method::kAesGcm, hmac_sha256(share + own, shared), purpose, sealed.substr(kX25519KeyBytes));
}

}  // namespace skerry::crypt

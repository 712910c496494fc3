#include "lib/crypto/salsa.h"

#include <sodium.h>

#include "lib/crypto/primitives.h"

namespace skerry::crypt {
namespace {

Status prepare_secretbox(std::string_view key, std::string_view nonce) {
  if (key.size() != kSalsaKey || nonce.size() != kSalsaNonce)
    return internal_error("the key or nonce has a wrong size");
  return sodium_init() < 0 ? internal_error("cannot initialize libsodium") : Status();
}

}  // namespace

Result<std::string> salsa_seal(std::string_view key, std::string_view nonce, std::string_view text) {
  TRY(prepare_secretbox(key, nonce));
  std::string sealed(kSalsaTag + text.size(), '\0');
  if (crypto_secretbox_easy(data_of(sealed), data_of(text), text.size(), data_of(nonce), data_of(key)) != 0)
    return internal_error("cannot encrypt it");
  return sealed;
}

Result<std::string> salsa_open(std::string_view key, std::string_view nonce, std::string_view sealed) {
  TRY(prepare_secretbox(key, nonce));
  std::string text(sealed.size(), '\0');
  if (crypto_secretbox_open_easy(data_of(text), data_of(sealed), sealed.size(), data_of(nonce), data_of(key)) != 0)
    return internal_error("it does not open");
  text.resize(sealed.size() - kSalsaTag);
  return text;
}

}  // namespace skerry::crypt

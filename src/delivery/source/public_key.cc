#include "delivery/source/public_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

namespace skerry::source {

namespace {

BIGNUM* big_number(std::string_view bytes) {
  return BN_bin2bn(unsigned_bytes(bytes), static_cast<int>(bytes.size()), nullptr);
}

// Frees the builder.
std::shared_ptr<EVP_PKEY> key_from(const char* kind, OSSL_PARAM_BLD* builder) {
  OSSL_PARAM* parameters = OSSL_PARAM_BLD_to_param(builder);
  EVP_PKEY_CTX* context = EVP_PKEY_CTX_new_from_name(nullptr, kind, nullptr);
  EVP_PKEY* key = nullptr;
  if (parameters && EVP_PKEY_fromdata_init(context) == 1)
    EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters);
  EVP_PKEY_CTX_free(context);
  OSSL_PARAM_free(parameters);
  OSSL_PARAM_BLD_free(builder);
  ERR_clear_error();
  return {key, EVP_PKEY_free};
}

std::string ecdsa_in_der(std::string_view r, std::string_view s) {
  ECDSA_SIG* both = ECDSA_SIG_new();
  ECDSA_SIG_set0(both, big_number(r), big_number(s));
  unsigned char* bytes = nullptr;
  const int size = i2d_ECDSA_SIG(both, &bytes);
  std::string der = size > 0 ? std::string(reinterpret_cast<char*>(bytes), size) : "";
  OPENSSL_free(bytes);
  ECDSA_SIG_free(both);
  return der;
}

}  // namespace

std::string padded_number(std::string_view number, size_t size) {
  return std::string(size - std::min(size, number.size()), '\0').append(number);
}

PublicKey PublicKey::rsa(std::string_view modulus, std::string_view exponent) {
  BIGNUM *n = big_number(modulus), *e = big_number(exponent);
  PublicKey made;
  if (n && e && BN_num_bits(n) >= 2048 && BN_num_bits(e) >= 2) {
    OSSL_PARAM_BLD* builder = OSSL_PARAM_BLD_new();
    OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n);
    OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, e);
    made.key_ = key_from("RSA", builder);
  }
  BN_free(n);
  BN_free(e);
  return made;
}

PublicKey PublicKey::ecdsa(const char* curve, std::string_view point) {
  PublicKey made;
  if (point.size() < 33) return made;
  OSSL_PARAM_BLD* builder = OSSL_PARAM_BLD_new();
  OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, curve, 0);
  OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  made.key_ = key_from("EC", builder);
  return made;
}

PublicKey PublicKey::ed25519(std::string_view point) {
  PublicKey made;
  if (point.size() == 32)
    made.key_.reset(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, unsigned_bytes(point), 32), EVP_PKEY_free);
  return made;
}

bool PublicKey::verifies(const EVP_MD* hash, std::string_view message, std::string_view first,
                         std::string_view second) const {
  if (!key_) return false;
  const std::string signature = EVP_PKEY_is_a(key_.get(), "EC") ? ecdsa_in_der(first, second)
                                                                : padded_number(first, EVP_PKEY_get_size(key_.get()));
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  const bool good = EVP_DigestVerifyInit(context, nullptr, hash, nullptr, key_.get()) == 1 &&
                    EVP_DigestVerify(context, unsigned_bytes(signature), signature.size(), unsigned_bytes(message),
                                     message.size()) == 1;
  EVP_MD_CTX_free(context);
  ERR_clear_error();
  return good;
}

}  // namespace skerry::source

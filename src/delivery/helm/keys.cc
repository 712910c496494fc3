#include "delivery/helm/keys.h"

#include <openssl/core_names.h>
#include <openssl/param_build.h>

#include "lib/crypto/primitives.h"

namespace skerry::helm {
namespace {

using BigNumber = std::unique_ptr<BIGNUM, auth::Free<BN_clear_free>>;
constexpr BN_ULONG kPublicExponent = 65537;

// The first one behind a random number whose two highest bits are set.
bool find_prime(BIGNUM* prime, Random& random, size_t bits, BN_CTX* context) {
  std::string bytes = random.bytes(bits / 8);
  bytes.front() |= '\xc0', bytes.back() |= 1;
  if (BN_bin2bn(crypt::data_of(bytes), static_cast<int>(bytes.size()), prime) == nullptr) return false;
  while (BN_add_word(prime, 2) == 1) {
    if (BN_mod_word(prime, kPublicExponent) == 1) continue;
    if (const int verdict = BN_check_prime(prime, context, nullptr)) return verdict == 1;
  }
  return false;
}

}  // namespace

auth::KeyPtr rsa_key(Random& random, size_t bits) {
  const std::unique_ptr<BN_CTX, auth::Free<BN_CTX_free>> owned(BN_CTX_new());
  const std::unique_ptr<OSSL_PARAM_BLD, auth::Free<OSSL_PARAM_BLD_free>> builder(OSSL_PARAM_BLD_new());
  BN_CTX* context = owned.get();
  BigNumber numbers[11];
  BIGNUM* all[11];
  for (size_t i = 0; i < std::size(all); ++i) {
    numbers[i].reset(all[i] = BN_new());
    if (all[i] == nullptr) return nullptr;
    BN_set_flags(all[i], BN_FLG_CONSTTIME);
  }
  const auto [n, e, d, p, q, d_p, d_q, q_inverse, p_1, q_1, phi] = all;
  bool ok = context && builder && find_prime(p, random, bits / 2, context) &&
            find_prime(q, random, bits / 2, context) && BN_mul(n, p, q, context) && BN_set_word(e, kPublicExponent) &&
            BN_sub(p_1, p, BN_value_one()) && BN_sub(q_1, q, BN_value_one()) && BN_mul(phi, p_1, q_1, context) &&
            BN_mod_inverse(d, e, phi, context) && BN_mod(d_p, d, p_1, context) && BN_mod(d_q, d, q_1, context) &&
            BN_mod_inverse(q_inverse, q, p, context);
  size_t i = 0;
  for (const char* name : {OSSL_PKEY_PARAM_RSA_N, OSSL_PKEY_PARAM_RSA_E, OSSL_PKEY_PARAM_RSA_D,
                           OSSL_PKEY_PARAM_RSA_FACTOR1, OSSL_PKEY_PARAM_RSA_FACTOR2, OSSL_PKEY_PARAM_RSA_EXPONENT1,
                           OSSL_PKEY_PARAM_RSA_EXPONENT2, OSSL_PKEY_PARAM_RSA_COEFFICIENT1})
    ok = ok && OSSL_PARAM_BLD_push_BN(builder.get(), name, all[i++]) == 1;
  if (!ok) return nullptr;
  const std::unique_ptr<OSSL_PARAM, auth::Free<OSSL_PARAM_free>> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const std::unique_ptr<EVP_PKEY_CTX, auth::Free<EVP_PKEY_CTX_free>> maker(
      EVP_PKEY_CTX_new_from_name(nullptr, "RSA", nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters && maker && EVP_PKEY_fromdata_init(maker.get()) == 1)
    EVP_PKEY_fromdata(maker.get(), &key, EVP_PKEY_KEYPAIR, parameters.get());
  return auth::KeyPtr(key);
}

auth::KeyPtr ecdsa_key(Random& random) {
  std::string secret;
  do secret = random.bytes(32);
  while (secret.starts_with("\xff\xff\xff\xff"));  // so it is below the curve's order
  // RFC 5915's form without the public key, which OpenSSL computes.
  const std::string der = "\x30\x31\x02\x01\x01\x04\x20" + secret + "\xa0\x0a\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07";
  const unsigned char* at = crypt::data_of(der);
  auth::KeyPtr key(d2i_PrivateKey(EVP_PKEY_EC, nullptr, &at, static_cast<long>(der.size())));
  if (key) EVP_PKEY_set_int_param(key.get(), OSSL_PKEY_PARAM_EC_INCLUDE_PUBLIC, 1);
  return key;
}

auth::KeyPtr ed25519_key(Random& random) {
  const std::string secret = random.bytes(32);
  return auth::KeyPtr(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, crypt::data_of(secret), secret.size()));
}

Result<std::string> key_text(const EVP_PKEY* key) {
  const auth::BioPtr bio(BIO_new(BIO_s_mem()));
  if (!bio || key == nullptr) return auth::openssl_error("making a key");
  const auto write = EVP_PKEY_is_a(key, "ED25519") ? PEM_write_bio_PrivateKey : PEM_write_bio_PrivateKey_traditional;
  if (write(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1) return auth::openssl_error("encoding a key");
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return std::string(data, static_cast<size_t>(size));
}

}  // namespace skerry::helm

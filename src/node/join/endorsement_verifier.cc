// The verifier's side of endorsement.h. See "Credential Protection" in part 1 of "TPM 2.0 Library".
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

#include "lib/crypto/primitives.h"
#include "node/join/endorsement.h"
#include "node/join/tpm_device.h"

namespace skerry::identity {
namespace {

using crypt::data_of;

template <class T>
using VerifierObject = std::unique_ptr<T, void (*)(T*)>;

VerifierObject<EVP_PKEY> parse_endorsement_key(std::string_view der) {
  const unsigned char* bytes = data_of(der);
  return {d2i_PUBKEY(nullptr, &bytes, std::ssize(der)), EVP_PKEY_free};
}

// KDFa, for at most 256 bits.
std::string derive_credential_key(std::string_view seed, const std::string& label, const std::string& context,
                                  size_t bits) {
  return crypt::hmac_sha256(seed, tpm::four(1) + label + '\0' + context + tpm::four(bits)).substr(0, bits / 8);
}

Result<std::string> encrypt_credential_seed(std::string_view key_der, std::string_view seed) {
  const auto key = parse_endorsement_key(key_der);
  const bool fits = key && EVP_PKEY_is_a(key.get(), "RSA") == 1 && EVP_PKEY_get_bits(key.get()) == 2048;
  const VerifierObject<EVP_PKEY_CTX> context(fits ? EVP_PKEY_CTX_new(key.get(), nullptr) : nullptr, EVP_PKEY_CTX_free);
  char padding[] = OSSL_PKEY_RSA_PAD_MODE_OAEP, digest[] = "SHA256", label[] = "IDENTITY";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_ASYM_CIPHER_PARAM_PAD_MODE, padding, 0),
      OSSL_PARAM_construct_utf8_string(OSSL_ASYM_CIPHER_PARAM_OAEP_DIGEST, digest, 0),
      OSSL_PARAM_construct_octet_string(OSSL_ASYM_CIPHER_PARAM_OAEP_LABEL, label, sizeof label),
      OSSL_PARAM_construct_end()};
  size_t size = 256;
  std::string encrypted(size, '\0');
  if (context && EVP_PKEY_encrypt_init_ex(context.get(), parameters) == 1 &&
      EVP_PKEY_encrypt(context.get(), data_of(encrypted), &size, data_of(seed), seed.size()) == 1)
    return encrypted;
  ERR_clear_error();
  return Error(Reason::kBadRequest, "the TPM's endorsement key is not an RSA 2048 key");
}

Result<std::string> encrypt_credential(std::string_view key, std::string text) {
  const VerifierObject<EVP_CIPHER_CTX> context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const unsigned char iv[16] = {};
  int size = 0;
  if (!context || EVP_EncryptInit_ex(context.get(), EVP_aes_128_cfb128(), nullptr, data_of(key), iv) != 1 ||
      EVP_EncryptUpdate(context.get(), data_of(text), &size, data_of(text), static_cast<int>(text.size())) != 1)
    return internal_error("cannot encrypt a credential for the TPM");
  return text;
}

}  // namespace

Result<std::string> make_credential(const Endorsement& endorsement, std::string_view secret, Random& random) {
  const std::string seed = random.bytes(32);
  const std::string encrypted_seed = TRY(encrypt_credential_seed(endorsement.key, seed));
  const std::string encrypted =
      TRY(encrypt_credential(derive_credential_key(seed, "STORAGE", endorsement.object_name, 128), tpm::sized(secret)));
  const std::string integrity =
      crypt::hmac_sha256(derive_credential_key(seed, "INTEGRITY", "", 256), encrypted + endorsement.object_name);
  return tpm::sized(tpm::sized(integrity) + encrypted) + tpm::sized(encrypted_seed);
}

bool is_certified(const Endorsement& endorsement, std::string_view authorities) {
  if (authorities.empty() || endorsement.certificate.empty()) return false;
  const VerifierObject<BIO> pem(BIO_new_mem_buf(authorities.data(), static_cast<int>(authorities.size())),
                                BIO_free_all);
  const VerifierObject<X509_STORE> store(X509_STORE_new(), X509_STORE_free);
  const VerifierObject<X509_STORE_CTX> context(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  if (!pem || !store || !context) return false;
  while (const VerifierObject<X509> authority{PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr), X509_free})
    X509_STORE_add_cert(store.get(), authority.get());
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);

  const unsigned char* der = data_of(endorsement.certificate);
  const VerifierObject<X509> certificate(d2i_X509(nullptr, &der, std::ssize(endorsement.certificate)), X509_free);
  const auto key = parse_endorsement_key(endorsement.key);
  const bool is_valid = certificate && key && EVP_PKEY_eq(X509_get0_pubkey(certificate.get()), key.get()) == 1 &&
                        X509_STORE_CTX_init(context.get(), store.get(), certificate.get(), nullptr) == 1 &&
                        X509_verify_cert(context.get()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace skerry::identity

#include "lib/oci/signing_key.h"

#include <openssl/err.h>
#include <openssl/params.h>
#include <openssl/x509.h>

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/sha256.h"

namespace skerry::oci {
namespace {

bool is_supported_key(const EVP_PKEY* key) {
  const int type = EVP_PKEY_get_base_id(key), bits = EVP_PKEY_get_bits(key);
  return type == EVP_PKEY_ED25519 || (type == EVP_PKEY_EC && bits >= 256) || (type == EVP_PKEY_RSA && bits >= 2048);
}

}  // namespace

Result<SigningKey> SigningKey::from_der(std::string_view der) {
  const unsigned char* bytes = unsigned_bytes(der);
  SigningKey key;
  key.key_.reset(d2i_PUBKEY(nullptr, &bytes, static_cast<long>(der.size())), EVP_PKEY_free);
  ERR_clear_error();
  if (!key.key_) return Error(Reason::kInvalid, "the public key is malformed");
  if (!is_supported_key(key.key_.get()))
    return Error(Reason::kInvalid, "the key is not Ed25519, ECDSA of at least 256 bits, or RSA of at least 2048 bits");
  key.fingerprint_ = crypt::sha256_digest(der);
  return key;
}

Result<std::vector<SigningKey>> SigningKey::parse(std::string_view pem) {
  constexpr std::string_view kAnyBlock = "-----BEGIN", kBegin = "-----BEGIN PUBLIC KEY-----";
  const Error no_key(Reason::kInvalid, "it is not a PEM block of the type PUBLIC KEY, as in cosign.pub");
  const std::string text = TRY(decode_user_bytes(pem));
  std::vector<SigningKey> keys;
  for (size_t at = text.find(kAnyBlock); at != std::string::npos; at = text.find(kAnyBlock, at)) {
    if (text.compare(at, kBegin.size(), kBegin) != 0) return no_key;
    const size_t begin = at + kBegin.size();
    at = text.find("-----END PUBLIC KEY-----", begin);
    if (at == std::string::npos) return no_key;
    // YAML's folded style turns line breaks into spaces.
    std::string body = text.substr(begin, at - begin);
    std::erase_if(body, [](unsigned char c) { return c <= ' '; });
    keys.push_back(TRY(from_der(base64_decode(body).value_or(""))));
  }
  if (keys.empty()) return no_key;
  return keys;
}

// A signature does not name its hash, which depends on the key's size and on the version of cosign.
bool SigningKey::verifies(std::string_view message, std::string_view signature) const {
  const auto verifies_with = [&](const char* hash, const OSSL_PARAM* parameters) {
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    const bool is_valid =
        context &&
        EVP_DigestVerifyInit_ex(context.get(), nullptr, hash, nullptr, nullptr, key_.get(), parameters) == 1 &&
        EVP_DigestVerify(context.get(), unsigned_bytes(signature), signature.size(), unsigned_bytes(message),
                         message.size()) == 1;
    ERR_clear_error();
    return is_valid;
  };
  if (EVP_PKEY_get_base_id(key_.get()) != EVP_PKEY_ED25519)
    return verifies_with("SHA256", nullptr) || verifies_with("SHA384", nullptr) || verifies_with("SHA512", nullptr);
  char variant[] = "Ed25519ph";
  const OSSL_PARAM prehashed[] = {OSSL_PARAM_construct_utf8_string("instance", variant, 0), OSSL_PARAM_construct_end()};
  return verifies_with(nullptr, nullptr) || verifies_with(nullptr, prehashed);
}

}  // namespace skerry::oci

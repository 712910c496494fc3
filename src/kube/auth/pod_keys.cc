#include "kube/auth/pod_keys.h"

#include <openssl/rsa.h>

#include <algorithm>

#include "kube/auth/openssl.h"
#include "kube/auth/pem.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

using StubPtr = std::unique_ptr<X509_REQ, Free<X509_REQ_free>>;

struct PodKeyType {
  std::string_view name;
  const char* algorithm;
  const char* curve = nullptr;
  size_t modulus_bits = 0;
};
constexpr PodKeyType kPodKeyTypes[] = {{"RSA3072", "RSA", nullptr, 3072}, {"RSA4096", "RSA", nullptr, 4096},
                                       {"ECDSAP256", "EC", "prime256v1"}, {"ECDSAP384", "EC", "secp384r1"},
                                       {"ECDSAP521", "EC", "secp521r1"},  {"ED25519", "ED25519"}};
constexpr const char* kUnsupportedPodKey =
    "the key must be RSA with 3072 or 4096 bits, ECDSA on P256, P384 or P521, or Ed25519";

bool is_pod_key(const EVP_PKEY* key) {
  char curve[32] = "";
  if (key == nullptr) return false;
  (void)EVP_PKEY_get_group_name(key, curve, sizeof curve, nullptr);
  return std::ranges::any_of(kPodKeyTypes, [&](const PodKeyType& type) {
    return EVP_PKEY_is_a(key, type.algorithm) == 1 &&
           (type.curve == nullptr || std::string_view(curve) == type.curve) &&
           (type.modulus_bits == 0 || static_cast<size_t>(EVP_PKEY_get_bits(key)) == type.modulus_bits);
  });
}

// Ed25519 hashes the message itself.
const EVP_MD* digest_for_pod_key(const EVP_PKEY* key) {
  return EVP_PKEY_is_a(key, "ED25519") == 1 ? nullptr : EVP_sha256();
}

// Returns null unless `der` is exactly one value.
template <class Pointer, auto decode>
Pointer from_der(std::string_view der) {
  const unsigned char* at = unsigned_bytes(der);
  Pointer value(decode(nullptr, &at, static_cast<long>(der.size())));
  if (at != unsigned_bytes(der) + der.size()) value.reset();
  return value;
}

template <auto encode, class T>
std::string to_der(const T* value) {
  unsigned char* bytes = nullptr;
  const int size = encode(value, &bytes);
  std::string der(reinterpret_cast<char*>(bytes), static_cast<size_t>(std::max(size, 0)));
  OPENSSL_free(bytes);
  return der;
}

bool proves_possession(EVP_PKEY* key, std::string_view pod_uid, std::string_view proof) {
  const DigestPtr context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  if (!context || EVP_DigestVerifyInit(context.get(), &options, digest_for_pod_key(key), nullptr, key) != 1)
    return false;
  if (EVP_PKEY_is_a(key, "RSA") == 1 && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
                                         EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_AUTO) != 1))
    return false;
  return EVP_DigestVerify(context.get(), unsigned_bytes(proof), proof.size(), unsigned_bytes(pod_uid),
                          pod_uid.size()) == 1;
}

std::string decoded_field(const Json& spec, const char* key) {
  return base64_decode(json::str(spec, key)).value_or("");
}

std::string refuse_pod_key(api::FieldErrors& errors, const char* field, const char* why) {
  errors.invalid(field, "<value omitted>", why);
  return "";
}

std::string key_in_stub(const std::string& der, api::FieldErrors& errors) {
  constexpr const char* kField = "spec.stubPKCS10Request";
  const auto stub = from_der<StubPtr, d2i_X509_REQ>(der);
  if (!stub) return refuse_pod_key(errors, kField, "must be a valid PKCS#10 CSR");
  EVP_PKEY* key = X509_REQ_get0_pubkey(stub.get());
  if (!is_pod_key(key)) return refuse_pod_key(errors, kField, kUnsupportedPodKey);
  if (X509_REQ_verify(stub.get(), key) != 1) return refuse_pod_key(errors, kField, "invalid signature");
  return to_der<i2d_PUBKEY>(key);
}

// Kubelets before 1.36 send these fields.
std::string key_with_proof(const Json& spec, api::FieldErrors& errors) {
  const auto key = from_der<KeyPtr, d2i_PUBKEY>(decoded_field(spec, "pkixPublicKey"));
  if (!key) return refuse_pod_key(errors, "spec.pkixPublicKey", "must be a valid PKIX-serialized public key");
  if (!is_pod_key(key.get())) return refuse_pod_key(errors, "spec.pkixPublicKey", kUnsupportedPodKey);
  if (!proves_possession(key.get(), json::str(spec, "podUID"), decoded_field(spec, "proofOfPossession")))
    return refuse_pod_key(errors, "spec.proofOfPossession", "could not verify proof-of-possession signature");
  return to_der<i2d_PUBKEY>(key.get());
}

}  // namespace

Result<std::string> make_pod_key(std::string_view key_type) {
  const auto* type = std::ranges::find(kPodKeyTypes, key_type, &PodKeyType::name);
  if (type == std::end(kPodKeyTypes)) return Error(Reason::kInvalid, "unsupported keyType " + in_quotes(key_type));
  const KeyPtr key(type->curve != nullptr ? EVP_PKEY_Q_keygen(nullptr, nullptr, type->algorithm, type->curve)
                                          : EVP_PKEY_Q_keygen(nullptr, nullptr, type->algorithm, type->modulus_bits));
  if (!key) return openssl_error("generating a key of type " + std::string(key_type));
  return key_to_pem(key.get());
}

Result<std::string> make_stub_request(std::string_view key_pem) {
  const KeyPtr key = TRY(parse_private_key(key_pem));
  const StubPtr stub(X509_REQ_new());
  if (!stub || X509_REQ_set_pubkey(stub.get(), key.get()) != 1 ||
      X509_REQ_sign(stub.get(), key.get(), digest_for_pod_key(key.get())) <= 0)
    return openssl_error("signing a certificate request");
  return to_der<i2d_X509_REQ>(stub.get());
}

std::string requested_public_key(const Json& spec, api::FieldErrors& errors) {
  const std::string stub = decoded_field(spec, "stubPKCS10Request");
  std::string key = stub.empty() ? key_with_proof(spec, errors) : key_in_stub(stub, errors);
  ERR_clear_error();
  return key;
}

bool is_issued_to(std::string_view cert_pem, std::string_view public_key) {
  const auto cert = parse_x509(cert_pem);
  const auto wanted = from_der<KeyPtr, d2i_PUBKEY>(public_key);
  const EVP_PKEY* actual = cert ? X509_get0_pubkey(cert->get()) : nullptr;
  const bool same = wanted && actual != nullptr && EVP_PKEY_eq(wanted.get(), actual) == 1;
  ERR_clear_error();
  return same;
}

}  // namespace skerry::auth

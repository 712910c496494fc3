#include "kube/auth/jwt.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>

#include "kube/auth/openssl.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::auth {
namespace {

constexpr size_t kMostToken = 32 << 10, kMostKeys = 32;
constexpr int kLeastRsaBits = 1024, kMostRsaBits = 8192;  // beyond it one token costs as much as a thousand

struct Algorithm {
  std::string_view name;
  int kind;  // of keys
  const EVP_MD* (*digest)();
  bool pss = false;
  std::string_view curve = "";  // OpenSSL's name
  std::string_view jwk_curve = "";
  int bytes = 0;  // of a coordinate, and of half a signature
};
constexpr Algorithm kAlgorithms[] = {
    {"RS256", EVP_PKEY_RSA, EVP_sha256},
    {"RS384", EVP_PKEY_RSA, EVP_sha384},
    {"RS512", EVP_PKEY_RSA, EVP_sha512},
    {"PS256", EVP_PKEY_RSA, EVP_sha256, true},
    {"PS384", EVP_PKEY_RSA, EVP_sha384, true},
    {"PS512", EVP_PKEY_RSA, EVP_sha512, true},
    {"ES256", EVP_PKEY_EC, EVP_sha256, false, "prime256v1", "P-256", 32},
    {"ES384", EVP_PKEY_EC, EVP_sha384, false, "secp384r1", "P-384", 48},
    {"ES512", EVP_PKEY_EC, EVP_sha512, false, "secp521r1", "P-521", 66},
};

const Algorithm* find_algorithm(std::string_view name) {
  for (const Algorithm& a : kAlgorithms)
    if (a.name == name) return &a;
  return nullptr;
}

std::string curve_of(const EVP_PKEY* key) {
  char name[64];
  size_t size = 0;
  return EVP_PKEY_get_group_name(key, name, sizeof name, &size) == 1 ? name : "";
}

// The first that fits: with which keys are said to sign. Null for keys of no use here.
const Algorithm* algorithm_of(const EVP_PKEY* key) {
  const int kind = EVP_PKEY_get_base_id(key);
  if (kind == EVP_PKEY_RSA) {
    const int bits = EVP_PKEY_get_bits(key);
    return bits >= kLeastRsaBits && bits <= kMostRsaBits ? &kAlgorithms[0] : nullptr;
  }
  if (kind != EVP_PKEY_EC) return nullptr;
  const std::string curve = curve_of(key);
  for (const Algorithm& a : kAlgorithms)
    if (!a.curve.empty() && a.curve == curve) return &a;
  return nullptr;
}

using SignaturePtr = std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>>;
using NumberPtr = std::unique_ptr<BIGNUM, Free<BN_free>>;

// Padded to `size`, or as short as it is.
std::string number_bytes(const BIGNUM* number, int size = 0) {
  std::string out(static_cast<size_t>(size > 0 ? size : BN_num_bytes(number)), '\0');
  const int n = BN_bn2binpad(number, reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(out.size()));
  return n == static_cast<int>(out.size()) ? out : "";
}

// r || s, as a token has it, to DER, as OpenSSL wants it.
std::string raw_to_der(std::string_view raw, int bytes) {
  if (raw.size() != static_cast<size_t>(2 * bytes)) return "";
  auto* data = reinterpret_cast<const unsigned char*>(raw.data());
  const SignaturePtr signature(ECDSA_SIG_new());
  ECDSA_SIG_set0(signature.get(), BN_bin2bn(data, bytes, nullptr), BN_bin2bn(data + bytes, bytes, nullptr));
  unsigned char* der = nullptr;
  const int n = i2d_ECDSA_SIG(signature.get(), &der);
  std::string out = n > 0 ? std::string(reinterpret_cast<char*>(der), static_cast<size_t>(n)) : "";
  OPENSSL_free(der);
  return out;
}

// As Kubernetes names its keys.
std::string id_of(const EVP_PKEY* key) {
  unsigned char* der = nullptr;
  const int n = i2d_PUBKEY(key, &der);
  const std::string digest = n > 0 ? crypt::sha256({reinterpret_cast<char*>(der), static_cast<size_t>(n)}) : "";
  OPENSSL_free(der);
  return base64url_encode(digest);
}

std::string number_of(const EVP_PKEY* key, const char* name, int size = 0) {
  BIGNUM* number = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &number) != 1) return "";
  const NumberPtr owned(number);
  return number_bytes(number, size);
}

KeyPtr key_in_block(std::string_view name, const unsigned char* bytes, long size) {
  if (name == "PUBLIC KEY") return KeyPtr(d2i_PUBKEY(nullptr, &bytes, size));
  if (name == "RSA PUBLIC KEY") return KeyPtr(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &bytes, size));
  if (name.ends_with("PRIVATE KEY")) return KeyPtr(d2i_AutoPrivateKey(nullptr, &bytes, size));
  if (name != "CERTIFICATE") return nullptr;
  const CertPtr certificate(d2i_X509(nullptr, &bytes, size));
  return KeyPtr(certificate ? X509_get_pubkey(certificate.get()) : nullptr);
}

KeyPtr key_from(const char* kind, OSSL_PARAM_BLD* builder) {
  OSSL_PARAM* parameters = OSSL_PARAM_BLD_to_param(builder);
  EVP_PKEY_CTX* context = EVP_PKEY_CTX_new_from_name(nullptr, kind, nullptr);
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context) == 1)
    EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters);
  EVP_PKEY_CTX_free(context);
  OSSL_PARAM_free(parameters);
  return KeyPtr(key);
}

}  // namespace

bool is_signing_algorithm(std::string_view name) { return find_algorithm(name) != nullptr; }

Result<Jwt> Jwt::parse(std::string_view token) {
  auto refused = [](const char* why) {
    return Error(Reason::kUnauthorized, std::string("invalid bearer token: ") + why);
  };
  if (token.size() > kMostToken) return refused("too long");
  const auto parts = split(token, '.');
  if (parts.size() != 3) return refused("not a JSON Web Token");
  const auto header = base64url_decode(parts[0]), claims = base64url_decode(parts[1]);
  auto signature = base64url_decode(parts[2]);
  if (!header || !claims || !signature) return refused("not base64url");
  auto head = json::parse_json(*header), body = json::parse_json(*claims);
  if (!head || !head->is_object() || !body || !body->is_object()) return refused("no claims");
  // What must be understood, and is not (RFC 7515, 4.1.11).
  if (head->contains("crit")) return refused("it has extensions that are not known");
  return Jwt{std::move(*head), std::move(*body), std::move(*signature),
             token.substr(0, parts[0].size() + 1 + parts[1].size())};
}

std::string Jwt::issuer() const {
  const std::string named = json::str(claims, "iss");
  // Google issues some tokens without the scheme, which Kubernetes accepts from this issuer alone.
  return named == "accounts.google.com" ? "https://" + named : named;
}

void add_credential_id(api::UserInfo& user, const std::string& jti) {
  if (!jti.empty()) user.extra["authentication.kubernetes.io/credential-id"] = {"JTI=" + jti};
}

std::vector<std::string> Jwt::audiences() const {
  const Json& aud = json::find(claims, "aud");
  return aud.is_string() ? std::vector{aud.get<std::string>()} : json::strings(aud);
}

std::optional<int64_t> time_claim(const Json& claims, const char* name) {
  const Json& value = json::find(claims, name);
  if (value.is_number_integer()) return value.get<int64_t>();
  if (value.is_number_float() && value.get<double>() > 0 && value.get<double>() < 1e15)
    return static_cast<int64_t>(value.get<double>());
  return std::nullopt;
}

JwtKey::JwtKey(std::shared_ptr<EVP_PKEY> key, std::string id) : key_(std::move(key)), id_(std::move(id)) {}

Result<std::vector<JwtKey>> JwtKey::from_pem(std::string_view pem) {
  std::vector<JwtKey> keys;
  const BioPtr bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  char *name = nullptr, *header = nullptr;
  unsigned char* bytes = nullptr;
  for (long size = 0; keys.size() < kMostKeys && PEM_read_bio(bio.get(), &name, &header, &bytes, &size) == 1;) {
    KeyPtr key = key_in_block(name, bytes, size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_clear_free(bytes, static_cast<size_t>(size));
    if (!key || !algorithm_of(key.get())) continue;
    std::string id = id_of(key.get());
    keys.push_back(JwtKey(std::shared_ptr<EVP_PKEY>(key.release(), EVP_PKEY_free), std::move(id)));
  }
  ERR_clear_error();
  if (keys.empty()) return Error(Reason::kBadRequest, "there is no RSA or ECDSA key in it");
  return keys;
}

std::optional<JwtKey> JwtKey::from_jwk(const Json& jwk) {
  if (const std::string use = json::str(jwk, "use"); !use.empty() && use != "sig") return std::nullopt;
  auto bytes = [&](const char* name) { return base64url_decode(json::str(jwk, name)).value_or(""); };
  const std::unique_ptr<OSSL_PARAM_BLD, Free<OSSL_PARAM_BLD_free>> builder(OSSL_PARAM_BLD_new());
  KeyPtr key;
  const std::string kind = json::str(jwk, "kty");
  if (kind == "RSA") {
    const std::string n = bytes("n"), e = bytes("e");
    if (n.empty() || n.size() > kMostRsaBits / 8 || e.empty() || e.size() > 8) return std::nullopt;
    auto number = [](const std::string& text) {
      return NumberPtr(
          BN_bin2bn(reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()), nullptr));
    };
    const NumberPtr modulus = number(n), exponent = number(e);
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    key = key_from("RSA", builder.get());
  } else if (kind == "EC") {
    const std::string curve = json::str(jwk, "crv");
    const auto* known = std::find_if(std::begin(kAlgorithms), std::end(kAlgorithms),
                                     [&](const Algorithm& a) { return !curve.empty() && a.jwk_curve == curve; });
    if (known == std::end(kAlgorithms)) return std::nullopt;
    const auto size = static_cast<size_t>(known->bytes);
    const std::string x = bytes("x"), y = bytes("y"), point = "\x04" + x + y;
    if (x.size() != size || y.size() != size) return std::nullopt;
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, known->curve.data(),
                                    known->curve.size());
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
    key = key_from("EC", builder.get());
  }
  ERR_clear_error();
  if (!key || !algorithm_of(key.get())) return std::nullopt;
  return JwtKey(std::shared_ptr<EVP_PKEY>(key.release(), EVP_PKEY_free), json::str(jwk, "kid"));
}

std::vector<JwtKey> JwtKey::from_key_set(const Json& set) {
  std::vector<JwtKey> keys;
  for (const Json& jwk : json::list_of(set, "keys")) {
    if (keys.size() == kMostKeys) break;
    if (auto key = from_jwk(jwk)) keys.push_back(std::move(*key));
  }
  return keys;
}

std::string JwtKey::algorithm() const { return std::string(algorithm_of(key_.get())->name); }

bool JwtKey::verifies(const Jwt& token) const {
  const Algorithm* algorithm = find_algorithm(json::str(token.header, "alg"));
  if (!algorithm || algorithm->kind != EVP_PKEY_get_base_id(key_.get())) return false;
  if (algorithm->kind == EVP_PKEY_EC && algorithm != algorithm_of(key_.get())) return false;
  const std::string signature =
      algorithm->kind == EVP_PKEY_EC ? raw_to_der(token.signature, algorithm->bytes) : token.signature;
  const DigestPtr digest(EVP_MD_CTX_new());
  EVP_PKEY_CTX* context = nullptr;  // the digest's
  bool valid = !signature.empty() && digest &&
               EVP_DigestVerifyInit(digest.get(), &context, algorithm->digest(), nullptr, key_.get()) == 1;
  if (valid && algorithm->pss)
    valid = EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) == 1;
  valid = valid && EVP_DigestVerify(digest.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                                    signature.size(), reinterpret_cast<const unsigned char*>(token.signed_text.data()),
                                    token.signed_text.size()) == 1;
  ERR_clear_error();
  return valid;
}

Json JwtKey::public_jwk() const {
  const Algorithm& algorithm = *algorithm_of(key_.get());
  Json jwk = {{"use", "sig"}, {"alg", algorithm.name}, {"kid", id_}};
  if (algorithm.kind == EVP_PKEY_RSA) {
    jwk["kty"] = "RSA";
    jwk["n"] = base64url_encode(number_of(key_.get(), OSSL_PKEY_PARAM_RSA_N));
    jwk["e"] = base64url_encode(number_of(key_.get(), OSSL_PKEY_PARAM_RSA_E));
  } else {
    jwk["kty"] = "EC";
    jwk["crv"] = algorithm.jwk_curve;
    jwk["x"] = base64url_encode(number_of(key_.get(), OSSL_PKEY_PARAM_EC_PUB_X, algorithm.bytes));
    jwk["y"] = base64url_encode(number_of(key_.get(), OSSL_PKEY_PARAM_EC_PUB_Y, algorithm.bytes));
  }
  return jwk;
}

bool verified_by(const std::vector<JwtKey>& keys, const Jwt& token) {
  const std::string id = json::str(token.header, "kid");
  auto is_named = [&](const JwtKey& key) { return !id.empty() && key.id() == id; };
  const bool known = std::any_of(keys.begin(), keys.end(), is_named);
  return std::any_of(keys.begin(), keys.end(),
                     [&](const JwtKey& key) { return (!known || is_named(key)) && key.verifies(token); });
}

Result<std::string> sign_sha256(EVP_PKEY* key, std::string_view text) {
  const DigestPtr digest(EVP_MD_CTX_new());
  size_t size = 0;
  auto* data = reinterpret_cast<const unsigned char*>(text.data());
  if (!digest || EVP_DigestSignInit(digest.get(), nullptr, EVP_sha256(), nullptr, key) != 1 ||
      EVP_DigestSign(digest.get(), nullptr, &size, data, text.size()) != 1)
    return openssl_error("signing a token");
  std::string der(size, '\0');
  if (EVP_DigestSign(digest.get(), reinterpret_cast<unsigned char*>(der.data()), &size, data, text.size()) != 1)
    return openssl_error("signing a token");
  der.resize(size);
  return der;
}

Result<std::string> sign_es256(EVP_PKEY* key, std::string_view text) {
  const std::string der = TRY(sign_sha256(key, text));
  auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const SignaturePtr signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())));
  if (!signature) return openssl_error("reading a signature");
  return number_bytes(ECDSA_SIG_get0_r(signature.get()), 32) + number_bytes(ECDSA_SIG_get0_s(signature.get()), 32);
}

}  // namespace skerry::auth

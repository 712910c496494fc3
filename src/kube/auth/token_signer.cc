#include <algorithm>
#include <unordered_map>

#include "kube/auth/openssl.h"
#include "kube/auth/tokens.h"
#include "lib/base/guarded.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::auth {
namespace {

constexpr int64_t kLeewaySeconds = 10;
// Tokens that are kept in Secrets, in the form they have always had in Kubernetes: another name of the cluster does not
// end them.
constexpr std::string_view kSecretIssuer = "kubernetes/serviceaccount";
constexpr std::string_view kSecretClaims = "kubernetes.io/serviceaccount/";

Error refused(const std::string& why) { return Error(Reason::kUnauthorized, "invalid bearer token: " + why); }

Json bound(const std::string& name, const std::string& uid) {
  Json reference = {{"name", name}};
  if (!uid.empty()) reference["uid"] = uid;
  return reference;
}

std::string subject_of(const ServiceAccountClaims& claims) {
  return "system:serviceaccount:" + claims.ns + ":" + claims.name;
}

Json claims_for_secret(const ServiceAccountClaims& claims) {
  Json payload = {{"iss", kSecretIssuer}, {"sub", subject_of(claims)}};
  auto set = [&](const char* name, const std::string& value) { payload[std::string(kSecretClaims) + name] = value; };
  set("namespace", claims.ns);
  set("secret.name", claims.secret_name);
  set("service-account.name", claims.name);
  set("service-account.uid", claims.uid);
  return payload;
}

ServiceAccountClaims parse_secret_claims(const Json& payload) {
  auto get = [&](const char* name) { return json::str(payload, std::string(kSecretClaims) + name); };
  ServiceAccountClaims claims;
  claims.ns = get("namespace");
  claims.name = get("service-account.name");
  claims.uid = get("service-account.uid");
  claims.secret_name = get("secret.name");
  return claims;
}

ServiceAccountClaims parse_claims(const Json& payload) {
  const Json& own = json::find(payload, "kubernetes.io");
  ServiceAccountClaims claims;
  claims.ns = json::str(own, "namespace");
  claims.name = json::str(own, {"serviceaccount", "name"});
  claims.uid = json::str(own, {"serviceaccount", "uid"});
  claims.pod_name = json::str(own, {"pod", "name"});
  claims.pod_uid = json::str(own, {"pod", "uid"});
  claims.secret_name = json::str(own, {"secret", "name"});
  claims.secret_uid = json::str(own, {"secret", "uid"});
  claims.node_name = json::str(own, {"node", "name"});
  claims.node_uid = json::str(own, {"node", "uid"});
  claims.id = json::str(payload, "jti");
  claims.issued_at = time_claim(payload, "iat").value_or(0);
  claims.expires_at = time_claim(payload, "exp").value_or(0);
  return claims;
}

}  // namespace

// The claims of tokens that were used in the last minute, by their SHA-256. The cache is emptied when it is full.
class TokenSigner::VerifiedTokens {
 public:
  std::optional<ServiceAccountClaims> find(const std::string& digest, MonoTime now) {
    auto cache = cache_.lock();
    if (now >= cache->expires) *cache = {.expires = now + kLifetime};
    const auto found = cache->claims.find(digest);
    return found == cache->claims.end() ? std::nullopt : std::optional(found->second);
  }

  void add(const std::string& digest, const ServiceAccountClaims& claims, size_t token_bytes) {
    auto cache = cache_.lock();
    if (cache->bytes > kMaxBytes) *cache = {.expires = cache->expires};
    cache->bytes += token_bytes + claims.audiences.size() * sizeof(std::string);
    cache->claims.emplace(digest, claims);
  }

 private:
  static constexpr seconds kLifetime{60};
  static constexpr size_t kMaxBytes = 2 << 20;  // About 2,000 tokens.
  struct Cache {
    std::unordered_map<std::string, ServiceAccountClaims> claims{};
    size_t bytes = 0;
    MonoTime expires{};
  };
  Guarded<Cache> cache_;
};

Result<TokenSigner> TokenSigner::create(const std::string& private_key_pem, std::string issuer, TokenTrust trust) {
  TokenSigner signer;
  signer.verified_ = std::make_shared<VerifiedTokens>();
  signer.signing_ = TRY(parse_private_key(private_key_pem));
  signer.keys_ = TRY(JwtKey::from_pem(private_key_pem));
  const std::string algorithm(signer.keys_.front().algorithm());
  const bool is_supported =
      algorithm == "ES256" || (algorithm == "RS256" && EVP_PKEY_get_bits(signer.signing_.get()) >= 2048);
  const size_t first_block = private_key_pem.find(" KEY-----");
  if (!is_supported || !private_key_pem.substr(0, first_block).ends_with("PRIVATE"))
    return internal_error("service.key must begin with a private key: P-256, or RSA with at least 2048 bits");
  for (const std::string& pem : trust.keys_pem)
    for (JwtKey& key : TRY(JwtKey::from_pem(pem))) signer.keys_.push_back(std::move(key));
  signer.issuers_ = {std::move(issuer)};
  for (std::string& earlier : trust.issuers) signer.issuers_.push_back(std::move(earlier));
  signer.audiences_ = trust.audiences.empty() ? signer.issuers_ : std::move(trust.audiences);
  signer.jwks_uri_ = std::move(trust.jwks_uri);
  return signer;
}

Result<std::string> TokenSigner::sign(const ServiceAccountClaims& claims) const {
  Json payload;
  if (claims.kept_in_secret()) {
    payload = claims_for_secret(claims);
  } else {
    Json own = {{"namespace", claims.ns}, {"serviceaccount", bound(claims.name, claims.uid)}};
    if (!claims.pod_name.empty()) own["pod"] = bound(claims.pod_name, claims.pod_uid);
    if (!claims.secret_name.empty()) own["secret"] = bound(claims.secret_name, claims.secret_uid);
    if (!claims.node_name.empty()) own["node"] = bound(claims.node_name, claims.node_uid);
    if (claims.warn_after != 0) own["warnafter"] = claims.warn_after;
    payload = {{"iss", issuer()},
               {"sub", subject_of(claims)},
               {"aud", claims.audiences.empty() ? audiences_ : claims.audiences},
               {"iat", claims.issued_at},
               {"nbf", claims.issued_at},
               {"exp", claims.expires_at},
               {"kubernetes.io", std::move(own)}};
    if (!claims.id.empty()) payload["jti"] = claims.id;
  }
  const Json header = {{"alg", keys_.front().algorithm()}, {"kid", keys_.front().id()}};
  std::string text = base64url_encode(json::dump(header)) + "." + base64url_encode(json::dump(payload));
  const std::string signature =
      TRY((keys_.front().algorithm() == "RS256" ? sign_sha256 : sign_es256)(signing_.get(), text));
  return text + "." + base64url_encode(signature);
}

bool TokenSigner::is_issuer(std::string_view issuer) const {
  return issuer == kSecretIssuer || std::find(issuers_.begin(), issuers_.end(), issuer) != issuers_.end();
}

Result<ServiceAccountClaims> TokenSigner::verify_signature(std::string_view token) const {
  const Jwt jwt = TRY(Jwt::parse(token));
  if (!is_issuer(jwt.issuer())) return refused("another issuer");
  if (!verified_by(keys_, jwt)) return refused("the signature is invalid");

  const bool is_old = jwt.issuer() == kSecretIssuer;
  ServiceAccountClaims claims = is_old ? parse_secret_claims(jwt.claims) : parse_claims(jwt.claims);
  if (claims.ns.empty() || claims.name.empty()) return refused("it names no service account");
  if (json::str(jwt.claims, "sub") != subject_of(claims)) return refused("its subject differs");
  claims.audiences = is_old ? audiences_ : jwt.audiences();
  return claims;
}

Result<ServiceAccountClaims> TokenSigner::verify(std::string_view token, const std::vector<std::string>& audiences,
                                                 const Clock& clock) const {
  const std::string digest = crypt::sha256(token);
  std::optional<ServiceAccountClaims> known = verified_->find(digest, clock.mono());
  if (!known) {
    known = TRY(verify_signature(token));
    verified_->add(digest, *known, token.size());
  }
  ServiceAccountClaims claims = std::move(*known);
  // "nbf" is when it was signed here, and tells nothing: where that is yet to come, the clock was set back.
  const int64_t now = std::chrono::floor<std::chrono::seconds>(clock.now().time_since_epoch()).count();
  if (claims.expires_at == 0 ? claims.secret_name.empty() : now > claims.expires_at + kLeewaySeconds)
    return refused("it has expired");
  const std::vector<std::string>& wanted = audiences.empty() ? audiences_ : audiences;
  std::erase_if(claims.audiences,
                [&](const std::string& audience) { return std::ranges::count(wanted, audience) == 0; });
  if (claims.audiences.empty()) return refused("it is for another audience");
  return claims;
}

Json TokenSigner::jwks() const {
  Json keys = Json::array();
  for (const JwtKey& key : keys_) keys.push_back(key.public_jwk());
  return {{"keys", std::move(keys)}};
}

Json TokenSigner::openid_configuration() const {
  if (!issuer().starts_with("https://")) return {};
  std::vector<std::string> algorithms;
  for (const JwtKey& key : keys_)
    if (std::find(algorithms.begin(), algorithms.end(), key.algorithm()) == algorithms.end())
      algorithms.push_back(key.algorithm());
  return {{"issuer", issuer()},
          {"jwks_uri", jwks_uri_.empty() ? issuer() + "/openid/v1/jwks" : jwks_uri_},
          {"response_types_supported", {"id_token"}},
          {"subject_types_supported", {"public"}},
          {"id_token_signing_alg_values_supported", std::move(algorithms)}};
}

}  // namespace skerry::auth

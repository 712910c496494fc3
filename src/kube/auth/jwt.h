// JSON Web Tokens (RFC 7515, 7517 to 7519): taken apart, and verified with the public keys of who may have signed them.
//
// Pure OpenSSL. RS, PS and ES with SHA-256, 384 and 512: what Kubernetes takes. No "none", and nothing with a secret
// that both sides have: a public key would pass for one.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/request.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::auth {

bool is_signing_algorithm(std::string_view name);  // "RS256", ...

// Nothing of it is believed before a key has verified it.
struct Jwt {
  Json header, claims;
  std::string signature;
  std::string_view signed_text;  // of the token that was parsed, which outlives this

  // Unauthorized where it is none.
  static Result<Jwt> parse(std::string_view token);
  std::string issuer() const;
  std::vector<std::string> audiences() const;
};

// Notes the `jti` of the token, if it has one, for audit events and for rules that revoke it.
void add_credential_id(api::UserInfo& user, const std::string& jti);

// A claim that is a time, in Unix seconds; numbers may have a fraction.
std::optional<int64_t> time_claim(const Json& claims, const char* name);

// Immutable, thread-safe.
class JwtKey {
 public:
  // All keys in a text of PEM blocks, public or private, or those of certificates. BadRequest where there is none.
  static Result<std::vector<JwtKey>> from_pem(std::string_view pem);
  // Of a provider's key set (RFC 7517). Keys for something else, or of a kind that is not known, are left out.
  static std::vector<JwtKey> from_key_set(const Json& set);

  const std::string& id() const { return id_; }
  // With the algorithm that the token names, if it is one for this key.
  bool verifies(const Jwt& token) const;
  Json public_jwk() const;        // as it stands in a key set
  std::string algorithm() const;  // that it signs with: RS256, ES256, ES384 or ES512

 private:
  JwtKey(std::shared_ptr<EVP_PKEY> key, std::string id);
  static std::optional<JwtKey> from_jwk(const Json& jwk);
  std::shared_ptr<EVP_PKEY> key_;
  std::string id_;  // of the provider; else, as Kubernetes names them, a hash of the public key
};

// Is it signed by one of them? By that which it names, if there is one of that name.
bool verified_by(const std::vector<JwtKey>& keys, const Jwt& token);

// `text` signed by a private key of P-256, as a token wants it.
Result<std::string> sign_es256(EVP_PKEY* key, std::string_view text);
// With an RSA key, this is RS256.
Result<std::string> sign_sha256(EVP_PKEY* key, std::string_view text);

}  // namespace skerry::auth

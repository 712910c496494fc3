// Tokens: join tokens, and JSON Web Tokens of service accounts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/api/request.h"
#include "kube/auth/jwt.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::auth {

// "K10<64 hex digits: SHA-256 of what /cacerts answers>::<user>:<secret>", the shape k3s uses; or a bare "<secret>",
// which pins nothing. The user may be missing where the secret is a limited token (kube/auth/limited_token.h).
struct JoinToken {
  std::string ca_hash;  // empty: not pinned
  std::string user;     // "node", or "machine.<name>" for a node that comes back with its own password
  std::string secret;

  static Result<JoinToken> parse(std::string_view text);
  std::string format() const;
  // For the Authorization header, in which a server accepts only the full form. `ca_pem` is that server's CA.
  std::string bearer(const std::string& ca_pem) const;
};
// A token as a user typed it or an editor saved it, without a byte order mark and surrounding white space.
std::string_view token_text(std::string_view text);
// The secret at `path` (made of 16 random bytes if absent; `given` replaces it if not empty).
Result<std::string> load_or_create_secret(const std::string& path, const std::string& given, Random& random);
bool equal_secrets(std::string_view a, std::string_view b);  // constant time

// Who a service account token speaks for.
struct ServiceAccountClaims {
  std::string ns, name, uid;
  std::string pod_name, pod_uid;        // bound to a pod
  std::string secret_name, secret_uid;  // bound to a secret
  std::string node_name, node_uid;
  std::vector<std::string> audiences;
  std::string id;                         // jti
  int64_t issued_at = 0, expires_at = 0;  // expires_at 0, with a secret: as long as the secret lives
  int64_t warn_after = 0;                 // by then another was to be had

  bool kept_in_secret() const { return expires_at == 0 && !secret_name.empty(); }

  // system:serviceaccount:<ns>:<name> with its groups and extra.
  api::UserInfo user() const;
};

// What a cluster goes on to believe after it has got another key or another name.
struct TokenTrust {
  std::vector<std::string> issuers{};    // beside the one that signs
  std::vector<std::string> keys_pem{};   // public or private ones
  std::vector<std::string> audiences{};  // the API's own; empty: its issuers
  std::string jwks_uri{};                // where others find the keys; empty: below the issuer
};

// Signs with one P-256 key (ES256), and verifies with that and others. Thread-safe.
class TokenSigner {
 public:
  // `issuer`: "https://kubernetes.default.svc.<domain>", or whatever users choose.
  static Result<TokenSigner> create(const std::string& private_key_pem, std::string issuer, TokenTrust trust = {});

  Result<std::string> sign(const ServiceAccountClaims& claims) const;
  // Signature, issuer, times, shape. An empty `audiences` means the API's own; claims.audiences is what both share.
  // Unauthorized with a reason otherwise.
  Result<ServiceAccountClaims> verify(std::string_view token, const std::vector<std::string>& audiences,
                                      const Clock& clock) const;
  // Whether a token says that it is one of ours; nobody has verified it yet.
  bool is_issuer(std::string_view issuer) const;

  const std::string& issuer() const { return issuers_.front(); }
  const std::vector<std::string>& audiences() const { return audiences_; }
  Json jwks() const;  // /openid/v1/jwks
  // /.well-known/openid-configuration; null where the issuer is no URL to which one could go.
  Json openid_configuration() const;

 private:
  class VerifiedTokens;
  TokenSigner() = default;
  // All checks whose result cannot change. The claims have the token's own audiences.
  Result<ServiceAccountClaims> verify_signature(std::string_view token) const;

  std::shared_ptr<VerifiedTokens> verified_;
  std::shared_ptr<EVP_PKEY> signing_;
  std::vector<JwtKey> keys_;          // the signing one first
  std::vector<std::string> issuers_;  // likewise
  std::vector<std::string> audiences_;
  std::string jwks_uri_;
};

// Reads an object as it is now; NotFound where it is not.
using ObjectLookup =
    std::function<Result<api::ObjectPtr>(const api::Gvr&, const std::string& ns, const std::string& name)>;

// What the API server notes on a Secret whose token was used, by day, and what makes that token worthless.
inline constexpr const char* kTokenLastUsed = "kubernetes.io/legacy-token-last-used";
inline constexpr const char* kTokenInvalidSince = "kubernetes.io/legacy-token-invalid-since";

// Verifies tokens of service accounts, including that the account and what the token is bound to still exist.
class TokenAuthenticator {
 public:
  TokenAuthenticator(const TokenSigner& signer, const Clock& clock, ObjectLookup lookup)
      : signer_(signer), clock_(clock), lookup_(std::move(lookup)) {}
  Result<ServiceAccountClaims> authenticate(std::string_view token,
                                            const std::vector<std::string>& audiences = {}) const;

 private:
  Status check_kept(std::string_view token, const ServiceAccountClaims& claims) const;
  const TokenSigner& signer_;
  const Clock& clock_;
  ObjectLookup lookup_;
};

}  // namespace skerry::auth

#include "kube/auth/tokens.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "kube/auth/certificates.h"
#include "kube/auth/jwt.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

constexpr std::chrono::minutes kDeletedFor{1};  // as Kubernetes bears with clocks that differ

bool is_hex(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](unsigned char c) { return isdigit(c) || (c >= 'a' && c <= 'f'); });
}

bool is_secret(std::string_view text) {
  return !text.empty() && text.size() <= 512 &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

std::string_view token_text(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (starts_with(text, kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  return trim(text);
}

Result<JoinToken> JoinToken::parse(std::string_view text) {
  const Error bad(Reason::kBadRequest,
                  "invalid join token: it is K10<64 hex digits>::<user>:<secret>, as `skerry token` prints it, or a "
                  "secret of at most 512 printable ASCII characters without blanks that does not start with K10");
  text = token_text(text);
  JoinToken token;
  if (!starts_with(text, "K10")) {
    // Any other colon is a part of the secret.
    const bool has_user = starts_with(text, "node:") || starts_with(text, "server:");
    token.user = has_user ? text.substr(0, text.find(':')) : "node";
    token.secret = text.substr(has_user ? token.user.size() + 1 : 0);
    if (!is_secret(token.secret)) return bad;
    return token;
  }
  text.remove_prefix(3);
  size_t split_at = text.find("::");
  if (split_at != 64 || !is_hex(text.substr(0, 64))) return bad;
  token.ca_hash = text.substr(0, 64);
  text.remove_prefix(66);
  size_t colon = text.find(':');
  if (colon == 0) return bad;
  token.user = colon == std::string_view::npos ? "node" : std::string(text.substr(0, colon));
  token.secret = text.substr(colon == std::string_view::npos ? 0 : colon + 1);
  if (!is_secret(token.user) || !is_secret(token.secret)) return bad;
  return token;
}

std::string JoinToken::format() const { return (ca_hash.empty() ? "" : "K10" + ca_hash + "::") + user + ":" + secret; }

std::string JoinToken::bearer(const std::string& ca_pem) const {
  return JoinToken{ca_hash.empty() ? sha256_hex(ca_pem) : ca_hash, user, secret}.format();
}

Result<std::string> load_or_create_secret(const std::string& path, const std::string& given, Random& random) {
  if (!given.empty() && !is_secret(given))
    return Error(Reason::kBadRequest, "a token's secret must be printable, without blanks");
  auto stored = read_secret_file(path);
  if (stored) {
    std::string secret(trim(*stored));
    if (given.empty() || given == secret) {
      if (!is_secret(secret)) return internal_error(path + " does not hold a token's secret");
      return secret;
    }
  } else if (!stored.error().is(Reason::kNotFound)) {
    return stored.error();
  }
  std::string secret = given.empty() ? hex_encode(random.bytes(16)) : given;
  TRY(write_secret_file(path, secret + "\n"));
  return secret;
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

api::UserInfo ServiceAccountClaims::user() const {
  api::UserInfo user;
  user.name = "system:serviceaccount:" + ns + ":" + name;
  user.uid = uid;
  user.groups = {"system:serviceaccounts", "system:serviceaccounts:" + ns, "system:authenticated"};
  add_credential_id(user, id);
  if (!pod_name.empty()) {
    user.extra["authentication.kubernetes.io/pod-name"] = {pod_name};
    user.extra["authentication.kubernetes.io/pod-uid"] = {pod_uid};
  }
  if (!node_name.empty()) {
    user.extra["authentication.kubernetes.io/node-name"] = {node_name};
    if (!node_uid.empty()) user.extra["authentication.kubernetes.io/node-uid"] = {node_uid};
  }
  return user;
}

Result<ServiceAccountClaims> TokenAuthenticator::authenticate(std::string_view token,
                                                              const std::vector<std::string>& audiences) const {
  ServiceAccountClaims claims = TRY(signer_.verify(token, audiences, clock_));
  auto must_be = [&](const api::Gvr& gvr, const std::string& ns, const std::string& name, const std::string& uid,
                     const char* what) -> Status {
    auto object = lookup_(gvr, ns, name);
    if (!object && !object.error().is(Reason::kNotFound)) return object.error();
    if (!object) return Error(Reason::kUnauthorized, std::string("the token's ") + what + " no longer exists");
    if (!uid.empty() && (*object)->meta().uid != uid)
      return Error(Reason::kUnauthorized, std::string("the token's ") + what + " has been replaced by another");
    // What was to be gone by now may wait for a machine that never answers.
    if ((*object)->meta().deleting) {
      const auto end = parse_rfc3339(json::str((*object)->json(), {"metadata", "deletionTimestamp"}));
      if (end && *end < clock_.now() - kDeletedFor)
        return Error(Reason::kUnauthorized, std::string("the token's ") + what + " has been deleted");
    }
    return {};
  };
  TRY(must_be(api::kServiceAccounts, claims.ns, claims.name, claims.uid, "service account"));
  if (!claims.pod_name.empty()) TRY(must_be(api::kPods, claims.ns, claims.pod_name, claims.pod_uid, "pod"));
  else if (!claims.node_name.empty()) TRY(must_be(api::kNodes, "", claims.node_name, claims.node_uid, "node"));
  if (!claims.secret_name.empty())
    TRY(must_be(api::kSecrets, claims.ns, claims.secret_name, claims.secret_uid, "secret"));
  if (claims.kept_in_secret()) TRY(check_kept(token, claims));
  return claims;
}

// It is good as long as it stands there, and nobody has marked it as forgotten.
Status TokenAuthenticator::check_kept(std::string_view token, const ServiceAccountClaims& claims) const {
  const api::ObjectPtr secret = TRY(lookup_(api::kSecrets, claims.ns, claims.secret_name));
  const std::string copy = base64_decode(json::str(secret->json(), {"data", "token"})).value_or("");
  if (!equal_secrets(copy, token)) return Error(Reason::kUnauthorized, "Token does not match server's copy");
  if (api::find_label(secret->meta().labels, kTokenInvalidSince) == nullptr) return {};
  return Error(Reason::kUnauthorized,
               "the token in secret " + claims.ns + "/" + claims.secret_name + " for service account " + claims.ns +
                   "/" + claims.name +
                   " has been marked invalid. Use tokens from the TokenRequest API or manually created secret-based "
                   "tokens, or remove the '" +
                   std::string(kTokenInvalidSince) + "' label from the secret to temporarily allow use of this token");
}

}  // namespace skerry::auth

#include "kube/auth/bootstrap_token.h"

#include <openssl/hmac.h>

#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::auth {

std::optional<BootstrapToken> BootstrapToken::of(const api::Object& secret) {
  const api::Meta& meta = secret.meta();
  if (meta.ns != "kube-system" || !meta.name.starts_with(kBootstrapSecretPrefix)) return std::nullopt;
  const Json value = secret.json();
  const auto data = [&](const char* key) { return base64_decode(json::str(value, {"data", key})).value_or(""); };
  BootstrapToken token{data("token-id"),
                       data("token-secret"),
                       std::nullopt,
                       data("usage-bootstrap-authentication") == "true",
                       data("usage-bootstrap-signing") == "true",
                       data("auth-extra-groups")};
  if (json::str(value, "type") != "bootstrap.kubernetes.io/token" || token.secret.empty() ||
      token.id != meta.name.substr(kBootstrapSecretPrefix.size()))
    return std::nullopt;
  if (const std::string time = data("expiration"); !time.empty())
    token.expires = parse_rfc3339(time).value_or(WallTime());
  return token;
}

std::string BootstrapToken::sign(std::string_view content) const {
  const std::string header = base64url_encode(json::dump({{"alg", "HS256"}, {"kid", id}}));
  const std::string input = header + "." + base64url_encode(content);
  unsigned char code[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), unsigned_bytes(input), input.size(), code, &size);
  return header + ".." + base64url_encode({reinterpret_cast<char*>(code), size});
}

std::optional<api::UserInfo> owner_of_bootstrap_token(std::string_view text, const ObjectLookup& lookup, WallTime now) {
  constexpr size_t kIdSize = 6, kSecretSize = 16;
  if (text.size() != kIdSize + 1 + kSecretSize || text[kIdSize] != '.') return std::nullopt;
  const auto object =
      lookup(api::kSecrets, "kube-system", std::string(kBootstrapSecretPrefix).append(text, 0, kIdSize));
  const auto token = object && !(*object)->meta().deleting ? BootstrapToken::of(**object) : std::nullopt;
  if (!token || !token->authenticates || token->has_expired(now) ||
      !equal_secrets(token->secret, text.substr(kIdSize + 1)))
    return std::nullopt;
  api::UserInfo user{
      .name = "system:bootstrap:" + token->id, .uid = "", .groups = {"system:bootstrappers"}, .extra = {}};
  for (const std::string_view group : split(token->extra_groups, ',')) {
    if (group.empty()) continue;
    if (!group.starts_with("system:bootstrappers:")) return std::nullopt;
    user.groups.emplace_back(group);
  }
  return user;
}

}  // namespace skerry::auth

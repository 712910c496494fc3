#include "kube/auth/limited_token.h"

#include <algorithm>

#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

constexpr size_t kIdLength = 6, kSecretLength = 16;

bool is_token_part(std::string_view text, size_t length) {
  return text.size() == length &&
         std::all_of(text.begin(), text.end(), [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); });
}

std::string random_token_part(size_t length, Random& random) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789";
  std::string out;
  while (out.size() < length) out += letters[random.below(letters.size())];
  return out;
}

}  // namespace

std::string hash_secret(std::string_view secret, Random& random) {
  std::string salt = hex_encode(random.bytes(16));
  return "sha256:" + salt + ":" + sha256_hex(salt + ":" + std::string(secret));
}

bool is_hash_of(std::string_view hash, std::string_view secret) {
  auto parts = split(hash, ':');
  if (parts.size() != 3 || parts[0] != "sha256" || parts[1].empty()) return false;
  return equal_secrets(parts[2], sha256_hex(std::string(parts[1]) + ":" + std::string(secret)));
}

bool LimitedToken::accepts(std::string_view secret, WallTime now) const {
  return !expired(now) && (!uses || *uses > 0) && is_hash_of(hash, secret);
}

Json LimitedToken::to_secret() const {
  Json data = {{"hash", base64_encode(hash)}};
  if (expires) data["expiration"] = base64_encode(format_rfc3339(*expires));
  if (uses) data["uses"] = base64_encode(std::to_string(*uses));
  if (!description.empty()) data["description"] = base64_encode(description);
  return {{"apiVersion", "v1"},
          {"kind", "Secret"},
          {"metadata", {{"name", secret_name(id)}, {"namespace", "kube-system"}}},
          {"type", std::string(kLimitedTokenType)},
          {"data", std::move(data)}};
}

std::optional<LimitedToken> LimitedToken::from_secret(const Json& secret) {
  const std::string name = json::str(secret, {"metadata", "name"});
  LimitedToken token;
  token.id = name.substr(0, name.find('.'));
  if (json::str(secret, "type") != kLimitedTokenType || !is_token_part(token.id, kIdLength) ||
      name != secret_name(token.id))
    return std::nullopt;
  auto value = [&](const char* key) { return base64_decode(json::str(secret, {"data", key})).value_or(""); };
  token.hash = value("hash");
  token.description = value("description");
  // A limit that cannot be read must not become none.
  const Json& data = json::object_or_empty(json::find(secret, "data"));
  if (data.contains("expiration") && !(token.expires = parse_rfc3339(value("expiration")))) return std::nullopt;
  if (data.contains("uses") && !(token.uses = parse_int(value("uses")))) return std::nullopt;
  return token;
}

std::optional<LimitedTokenText> LimitedTokenText::parse(std::string_view text) {
  if (text.size() != kIdLength + 1 + kSecretLength || text[kIdLength] != '.') return std::nullopt;
  auto id = text.substr(0, kIdLength), secret = text.substr(kIdLength + 1);
  if (!is_token_part(id, kIdLength) || !is_token_part(secret, kSecretLength)) return std::nullopt;
  return LimitedTokenText{std::string(id), std::string(secret)};
}

LimitedTokenText LimitedTokenText::make(Random& random) {
  return {random_token_part(kIdLength, random), random_token_part(kSecretLength, random)};
}

}  // namespace skerry::auth

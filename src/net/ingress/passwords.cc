#include "net/ingress/passwords.h"

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/password_hash.h"

namespace skerry::ingress {
namespace {

constexpr size_t kLongestCredentials = 400;

}  // namespace

bool Claim::holds() const { return crypt::password_matches(password, hash); }

Passwords::Passwords(const Json& secret) {
  const Json& data = json::object_or_empty(json::find(secret, "data"));
  const auto bytes = [&](const std::string& key) { return base64_decode(json::str(data, key)).value_or(""); };
  const auto add = [&](std::string_view user, std::string_view hash) {
    if (crypt::is_supported_password_hash(hash)) hashes_.emplace(user, hash);
    else all_understood_ = false;
  };
  const auto lines = user_lines(bytes("auth"));
  if (!lines) all_understood_ = false;
  for (const UserLine& line : lines.value_or(std::vector<UserLine>())) {
    const auto fields = split(trim(line.text), ':');
    add(fields[0], fields.size() > 1 ? fields[1] : "");
  }
  if (!data.contains("auth"))
    for (const auto& item : data.items()) add(item.key(), decode_user_secret(bytes(item.key())).value_or(""));
}

std::optional<Claim> Passwords::claim_of(std::string_view authorization) const {
  if (authorization.size() > kLongestCredentials || to_lower(authorization.substr(0, 6)) != "basic ")
    return std::nullopt;
  const std::string said = base64_decode(trim(authorization.substr(6))).value_or("");
  const size_t colon = said.find(':');
  const auto user = hashes_.find(said.substr(0, colon));
  if (colon == said.npos || user == hashes_.end()) return std::nullopt;
  return Claim{user->second, said.substr(colon + 1)};
}

}  // namespace skerry::ingress

#include "ingress/passwords.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "base/hash.h"
#include "base/strings.h"

namespace skerry::ingress {
namespace {

constexpr std::string_view kApache = "$apr1$", kSha = "{SHA}", kPlain = "{PLAIN}";
constexpr size_t kLongestCredentials = 400;

// MD5-crypt under Apache's name.
std::string apache_hash(const std::string& password, const std::string& salt) {
  const std::string other = hash_with(EVP_md5(), password + salt + password), none;
  std::string sum = password + std::string(kApache) + salt;
  for (size_t i = 0; i < password.size(); i++) sum += other[i % 16];
  for (size_t bits = password.size(); bits != 0; bits /= 2) sum += bits % 2 ? '\0' : password[0];
  sum = hash_with(EVP_md5(), sum);
  for (int i = 0; i < 1000; i++)
    sum = hash_with(EVP_md5(), (i % 2 ? password : sum) + (i % 3 ? salt : none) + (i % 7 ? password : none) +
                                   (i % 2 ? sum : password));
  constexpr char kDigits[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text = std::string(kApache) + salt + "$";
  unsigned waiting = 0, bits = 0;
  for (size_t at : {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11}) {
    waiting |= unsigned{static_cast<unsigned char>(sum[at])} << bits;
    for (bits += 8; bits >= 6; bits -= 6, waiting >>= 6) text += kDigits[waiting & 63];
  }
  return text + kDigits[waiting];
}

std::string hashed_like(std::string_view hash, const std::string& password) {
  if (hash.starts_with(kApache))
    return apache_hash(password, std::string(split(hash.substr(kApache.size(), 8), '$')[0]));
  if (hash.starts_with(kSha)) return std::string(kSha) + base64_encode(hash_with(EVP_sha1(), password));
  return std::string(kPlain) + password;
}

}  // namespace

Passwords::Passwords(const Json& secret) {
  const Json& data = json::object_or_empty(json::find(secret, "data"));
  const auto value = [&](const std::string& key) { return base64_decode(json::str(data, key)).value_or(""); };
  const std::string file = value("auth");
  for (std::string_view line : split(file, '\n'))
    if (const auto fields = split(trim(line), ':'); fields.size() > 1 && !fields[0].starts_with('#'))
      hashes_.emplace(fields[0], fields[1]);
  if (!data.contains("auth"))
    for (const auto& item : data.items()) hashes_.emplace(item.key(), trim(value(item.key())));
}

bool Passwords::all_understood() const {
  return std::ranges::all_of(hashes_, [](const auto& user) {
    return user.second.starts_with(kApache) || user.second.starts_with(kSha) || user.second.starts_with(kPlain);
  });
}

bool Passwords::admit(std::string_view authorization) const {
  if (authorization.size() > kLongestCredentials || to_lower(authorization.substr(0, 6)) != "basic ") return false;
  const std::string said = base64_decode(trim(authorization.substr(6))).value_or("");
  const size_t colon = said.find(':');
  const auto user = hashes_.find(said.substr(0, colon));
  if (colon == said.npos || user == hashes_.end()) return false;
  const std::string hash = hashed_like(user->second, said.substr(colon + 1));
  return hash.size() == user->second.size() && CRYPTO_memcmp(hash.data(), user->second.data(), hash.size()) == 0;
}

}  // namespace skerry::ingress

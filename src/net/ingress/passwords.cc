#include "net/ingress/passwords.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/bcrypt.h"

namespace skerry::ingress {
namespace {

constexpr std::string_view kSha = "{SHA}", kSaltedSha = "{SSHA}", kPlain = "{PLAIN}", kRoundsAre = "rounds=";
constexpr size_t kLongestCredentials = 400, kSha1Bytes = 20;
// Whoever writes a Secret must not keep the one thread that checks from all others.
constexpr int64_t kHighestBcryptCost = 14, kMostShaRounds = 500'000;

// "$KIND$[rounds=N$]SALT$SUM", or bcrypt's "$KIND$COST$SALTSUM".
struct CryptHash {
  std::string_view kind, salt, sum;
  int64_t work;  // rounds, or the cost
};

std::optional<CryptHash> crypt_hash_of(std::string_view hash) {
  const auto parts = split(hash, '$');
  if (parts.size() < 4 || parts.size() > 5 || !parts[0].empty()) return std::nullopt;
  CryptHash made{parts[1], parts[parts.size() - 2], parts.back(), 1000};
  if (made.kind == "5" || made.kind == "6") {
    made.work = parts.size() == 4                  ? 5000
                : parts[2].starts_with(kRoundsAre) ? parse_int(parts[2].substr(kRoundsAre.size())).value_or(0)
                                                   : 0;
    if (made.work >= 1000 && made.work <= kMostShaRounds && made.salt.size() <= 16) return made;
  } else if (made.kind == "apr1" || made.kind == "1") {
    if (parts.size() == 4 && made.salt.size() <= 8) return made;
  } else if ((made.kind == "2a" || made.kind == "2b" || made.kind == "2y") && made.sum.size() == 53) {
    made = {made.kind, made.sum.substr(0, 22), made.sum.substr(22), parse_int(parts[2]).value_or(0)};
    if (made.work >= 4 && made.work <= kHighestBcryptCost) return made;
  }
  return std::nullopt;
}

// The bytes in this order, six bits to a sign, the lowest first.
std::string crypt_text(const std::string& sum, const std::vector<size_t>& order) {
  constexpr char kDigits[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text;
  unsigned waiting = 0, bits = 0;
  for (size_t at : order) {
    waiting |= unsigned{static_cast<unsigned char>(sum[at])} << bits;
    for (bits += 8; bits >= 6; bits -= 6, waiting >>= 6) text += kDigits[waiting & 63];
  }
  return text + kDigits[waiting];
}

std::string repeated_to(size_t size, const std::string& text) {
  std::string made;
  while (made.size() < size) made += text;
  return made.substr(0, size);
}

// What MD5-crypt and SHA-crypt spend their time on.
std::string stirred(const EVP_MD* kind, std::string sum, const std::string& password, const std::string& salt,
                    int64_t rounds) {
  const std::string none;
  for (int64_t i = 0; i < rounds; i++)
    sum = hash_with(
        kind, (i % 2 ? password : sum) + (i % 3 ? salt : none) + (i % 7 ? password : none) + (i % 2 ? sum : password));
  return sum;
}

std::string md5_crypt(const CryptHash& like, const std::string& password) {
  const std::string salt(like.salt);
  std::string sum = password + "$" + std::string(like.kind) + "$" + salt +
                    repeated_to(password.size(), hash_with(EVP_md5(), password + salt + password));
  for (size_t bits = password.size(); bits != 0; bits /= 2) sum += bits % 2 ? '\0' : password[0];
  return crypt_text(stirred(EVP_md5(), hash_with(EVP_md5(), sum), password, salt, like.work),
                    {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11});
}

std::string sha_crypt(const CryptHash& like, const std::string& password) {
  const EVP_MD* kind = like.kind == "5" ? EVP_sha256() : EVP_sha512();
  const std::string salt(like.salt), other = hash_with(kind, password + salt + password);
  std::string sum = password + salt + repeated_to(password.size(), other);
  for (size_t bits = password.size(); bits != 0; bits /= 2) sum += bits % 2 ? other : password;
  sum = hash_with(kind, sum);
  const auto derived = [&](const std::string& text, size_t times) {
    return repeated_to(text.size(), hash_with(kind, repeated_to(times * text.size(), text)));
  };
  sum = stirred(kind, sum, derived(password, password.size()), derived(salt, 16 + static_cast<unsigned char>(sum[0])),
                like.work);
  // One byte of each third, beginning with another third each time.
  const size_t third = sum.size() / 3, turn = like.kind == "5" ? 2 : 1;
  std::vector<size_t> order;
  for (size_t i = 0; i < third; i++)
    for (size_t place : {2, 1, 0}) order.push_back(i + third * ((i * turn + place) % 3));
  for (size_t i = 3 * third; i < sum.size(); i++) order.push_back(i);
  return crypt_text(sum, order);
}

std::string bcrypt_sum(const CryptHash& like, const std::string& password) {
  constexpr std::string_view kSigns = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  std::string salt;
  unsigned waiting = 0, bits = 0;
  for (char c : like.salt) {
    waiting = waiting << 6 | (kSigns.find(c) & 63);
    if ((bits += 6) >= 8) salt += static_cast<char>(waiting >> (bits -= 8));
  }
  const std::string hash = crypt::bcrypt(password, salt, static_cast<int>(like.work));
  return hash.substr(hash.size() - like.sum.size());
}

bool is_same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool is_understood(std::string_view hash) {
  return hash.starts_with(kSha) || hash.starts_with(kSaltedSha) || hash.starts_with(kPlain) || crypt_hash_of(hash);
}

}  // namespace

bool Claim::holds() const {
  if (const auto like = crypt_hash_of(hash)) {
    const auto sum_of = like->kind[0] == '2' ? bcrypt_sum : like->kind.ends_with('1') ? md5_crypt : sha_crypt;
    return is_same_secret(sum_of(*like, password), like->sum);
  }
  const std::string rest = hash.substr(hash.find('}') + 1);
  if (hash.starts_with(kPlain)) return is_same_secret(password, rest);
  const std::string bytes = base64_decode(rest).value_or("");  // the sum, then the salt
  return is_understood(hash) && bytes.size() >= kSha1Bytes &&
         is_same_secret(hash_with(EVP_sha1(), password + bytes.substr(kSha1Bytes)), bytes.substr(0, kSha1Bytes));
}

Passwords::Passwords(const Json& secret) {
  const Json& data = json::object_or_empty(json::find(secret, "data"));
  const auto bytes = [&](const std::string& key) { return base64_decode(json::str(data, key)).value_or(""); };
  const auto add = [&](std::string_view user, std::string_view hash) {
    if (is_understood(hash)) hashes_.emplace(user, hash);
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

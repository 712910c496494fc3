#include "lib/crypto/password_hash.h"

#include <crypt.h>

#include <array>
#include <cerrno>
#include <memory>
#include <optional>

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/crypto/crypt_fallback.h"
#include "lib/crypto/primitives.h"

namespace skerry::crypt {
namespace {

constexpr std::string_view kPlainPrefix = "{PLAIN}", kRoundsPrefix = "rounds=";
// Under the label $2a$, libcrypt deliberately alters the hash of some passwords with 0xff bytes. What Go and OpenBSD
// call $2a$ is its $2b$.
constexpr const char* kBcryptPrefix = "$2b$";
constexpr size_t kBcryptSaltChars = 22, kBcryptChecksumChars = 31, kSha1Bytes = 20;
constexpr int64_t kDefaultShaCryptRounds = 5000;

struct CryptHash {
  std::string setting;  // the scheme, its parameters and the salt
  std::string_view checksum;
};

// "$2y$COST$SALTCHECKSUM"
std::optional<CryptHash> parse_bcrypt(std::string_view cost_text, std::string_view rest) {
  const int64_t cost = parse_int(cost_text).value_or(0);
  if (cost < 4 || cost > kMaxBcryptCost || rest.size() != kBcryptSaltChars + kBcryptChecksumChars) return std::nullopt;
  const std::string two_digits = (cost < 10 ? "0" : "") + std::to_string(cost);
  return CryptHash{kBcryptPrefix + two_digits + "$" + std::string(rest.substr(0, kBcryptSaltChars)),
                   rest.substr(kBcryptSaltChars)};
}

int64_t rounds_in(std::string_view field) {
  return field.starts_with(kRoundsPrefix) ? parse_int(field.substr(kRoundsPrefix.size())).value_or(0) : 0;
}

bool is_allowed_rounds_field(std::string_view field) {
  const int64_t rounds = rounds_in(field);
  return rounds >= 1000 && rounds <= kMaxShaCryptRounds;
}

// "$SCHEME$[rounds=N$]SALT$CHECKSUM", or bcrypt's form.
std::optional<CryptHash> parse_crypt_hash(std::string_view hash) {
  const auto fields = split(hash, '$');
  if (fields.size() < 4 || fields.size() > 5 || !fields[0].empty()) return std::nullopt;
  const std::string_view scheme = fields[1], salt = fields[fields.size() - 2], checksum = fields.back();
  const bool has_rounds = fields.size() == 5;
  if (scheme == "2a" || scheme == "2b" || scheme == "2y") return parse_bcrypt(fields[2], checksum);
  const bool is_md5 = (scheme == "1" || scheme == "apr1") && salt.size() <= 8 && !has_rounds;
  // libcrypt would read a salt of the form "rounds=N" as the number of rounds, past the limit.
  const bool is_sha = (scheme == "5" || scheme == "6") && salt.size() <= 16 &&
                      (has_rounds ? is_allowed_rounds_field(fields[2]) : !salt.starts_with(kRoundsPrefix));
  if (!is_md5 && !is_sha) return std::nullopt;
  return CryptHash{std::string(hash.substr(0, hash.rfind('$'))), checksum};
}

Result<std::string> run_libcrypt(const std::string& password, const char* setting) {
  // libcrypt would ignore everything after the NUL.
  if (password.find('\0') != std::string::npos) return Error(Reason::kInvalid, "the password contains a NUL byte");
  const auto scratch = std::make_unique<crypt_data>();
  const char* hash = crypt_rn(password.c_str(), setting, scratch.get(), sizeof(crypt_data));
  if (hash == nullptr) return errno_error("hash a password", errno);
  return std::string(hash);
}

bool libcrypt_accepts(const std::string& setting) { return crypt_checksalt(setting.c_str()) != CRYPT_SALT_INVALID; }

bool has_fallback(const CryptHash& hash) { return !hash.setting.starts_with(kBcryptPrefix); }

std::string fallback_checksum(const std::string& password, const std::string& setting) {
  const auto fields = split(setting, '$');
  const std::string_view scheme = fields[1];
  const std::string salt(fields.back());
  if (scheme == "1" || scheme == "apr1") return md5_crypt_checksum(scheme, password, salt);
  return sha_crypt_checksum(scheme, password, salt, fields.size() == 4 ? rounds_in(fields[2]) : kDefaultShaCryptRounds);
}

bool matches_crypt_hash(const std::string& password, const CryptHash& hash) {
  if (has_fallback(hash) && !libcrypt_accepts(hash.setting))
    return same_secret(fallback_checksum(password, hash.setting), hash.checksum);
  const Result<std::string> computed = run_libcrypt(password, hash.setting.c_str());
  if (!computed) return false;
  // Only checksums are compared, because libcrypt normalizes the unused bits of a bcrypt salt.
  const std::optional<CryptHash> parsed = parse_crypt_hash(*computed);
  return parsed && same_secret(parsed->checksum, hash.checksum);
}

}  // namespace

bool is_supported_password_hash(std::string_view hash) {
  if (const std::optional<CryptHash> parsed = parse_crypt_hash(hash))
    return has_fallback(*parsed) || libcrypt_accepts(parsed->setting);
  return hash.starts_with("{SHA}") || hash.starts_with("{SSHA}") || hash.starts_with(kPlainPrefix);
}

bool password_matches(const std::string& password, std::string_view hash) {
  if (!is_supported_password_hash(hash)) return false;
  if (const std::optional<CryptHash> parsed = parse_crypt_hash(hash)) return matches_crypt_hash(password, *parsed);
  const std::string_view value = hash.substr(hash.find('}') + 1);
  if (hash.starts_with(kPlainPrefix)) return same_secret(password, value);
  const std::string bytes = base64_decode(value).value_or("");  // the digest, then the salt if there is one
  return bytes.size() >= kSha1Bytes &&
         same_secret(hash_with(EVP_sha1(), password + bytes.substr(kSha1Bytes)), bytes.substr(0, kSha1Bytes));
}

Result<std::string> bcrypt(const std::string& password, std::string_view salt, unsigned cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (crypt_gensalt_rn(kBcryptPrefix, cost, salt.data(), static_cast<int>(salt.size()), setting.data(),
                       CRYPT_GENSALT_OUTPUT_SIZE) == nullptr)
    return errno_error("encode a bcrypt salt", errno);
  const std::string hash = TRY(run_libcrypt(password, setting.data()));
  return "$2a$" + hash.substr(std::string_view(kBcryptPrefix).size());
}

}  // namespace skerry::crypt

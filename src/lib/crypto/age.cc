#include "lib/crypto/age.h"

#include <openssl/err.h>

#include <memory>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sealed_box.h"

namespace skerry::crypt {
namespace {

constexpr size_t kMostRecipients = 1000, kMostAgeKeys = 64, kAgeChunk = 64 * 1024 + 16;

Error bad_age_file() { return {Reason::kBadRequest, "the age file is malformed or has been changed"}; }

// Bech32 (BIP 173).
std::optional<AgeKey> read_age_key(std::string_view line) {
  constexpr std::string_view kPrefix = "AGE-SECRET-KEY-", kDigits = "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
  if (!line.starts_with(kPrefix) || line.size() != kPrefix.size() + 59 || line[kPrefix.size()] != '1')
    return std::nullopt;
  uint32_t sum = 1;
  auto add = [&sum](uint32_t digit) {
    uint32_t top = sum >> 25;
    sum = (sum & 0x1ffffff) << 5 ^ digit;
    for (uint32_t term : {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3})
      sum ^= (top & 1) * term, top >>= 1;
  };
  for (unsigned char c : to_lower(kPrefix)) add(c >> 5);
  add(0);
  for (unsigned char c : kPrefix) add(c & 31);
  AgeKey key;
  uint32_t held = 0, bits = 0;
  for (char c : line.substr(kPrefix.size() + 1)) {
    const auto digit = static_cast<uint32_t>(kDigits.find(c));
    if (digit > 31) return std::nullopt;
    add(digit);
    held = held << 5 | digit;
    if ((bits += 5) >= 8) key.secret += static_cast<char>(held >> (bits -= 8));
  }
  key.secret.resize(32);  // the rest was the checksum
  return sum == 1 ? std::optional(key) : std::nullopt;
}

// HKDF with SHA-256, for one block.
std::string derive_key(std::string_view secret, std::string_view salt, const std::string& purpose) {
  return hmac_sha256(hmac_sha256(salt, secret), purpose + '\1');
}

// age writes base64 without padding, and takes no other spelling. Empty if it is none.
std::string unpadded_base64(std::string_view text) {
  const std::string padded = std::string(text).append((4 - text.size() % 4) % 4, '=');
  const std::string bytes = base64_decode(padded).value_or("");
  return !text.ends_with('=') && base64_encode(bytes) == padded ? bytes : "";
}

std::optional<std::string> unwrap_file_key(const AgeKey& key, const std::string& share, std::string_view wrapped) {
  const auto recipient = x25519_public_key(key.secret), shared = x25519_shared_secret(key.secret, share);
  if (!recipient || !shared) return std::nullopt;
  return open_authenticated(EVP_chacha20_poly1305(),
                            derive_key(*shared, share + *recipient, "age-encryption.org/v1/X25519"),
                            std::string(12, '\0'), "", wrapped);
}

// Takes the header from the file, and gives the file's key.
Result<std::string> open_age_header(std::string_view& file, const std::vector<AgeKey>& keys) {
  const char* begin = file.data();
  auto next_line = [&] {
    const std::string_view line = file.substr(0, file.find('\n'));
    file.remove_prefix(std::min(line.size() + 1, file.size()));
    return line;
  };
  if (next_line() != "age-encryption.org/v1") return bad_age_file();
  std::optional<std::string> file_key;
  for (size_t count = 0; file.starts_with("-> ") && count < kMostRecipients; ++count) {
    constexpr std::string_view kOurs = "-> X25519 ";
    const std::string_view head = next_line(), body = next_line();
    for (std::string_view line = body; line.size() == 64;) line = next_line();
    if (!head.starts_with(kOurs)) continue;
    const std::string share = unpadded_base64(head.substr(kOurs.size())), wrapped = unpadded_base64(body);
    if (share.size() != 32 || wrapped.size() != 32) return bad_age_file();
    for (const AgeKey& key : keys)
      if (!file_key) file_key = unwrap_file_key(key, share, wrapped);
  }
  const std::string_view last = next_line();
  if (!last.starts_with("--- ")) return bad_age_file();
  if (!file_key) return Error(Reason::kForbidden, "it is encrypted for none of the age keys");
  if (!same_secret(hmac_sha256(derive_key(*file_key, "", "header"), {begin, last.data() + 3}),
                   unpadded_base64(last.substr(4))))
    return bad_age_file();
  return *file_key;
}

}  // namespace

Result<std::vector<AgeKey>> parse_age_keys(std::string_view text) {
  std::vector<AgeKey> keys;
  bool in_pgp_key = false;  // Flux keeps both kinds of key in one Secret
  for (const auto& [number, line] : TRY(user_lines(text))) {
    if (in_pgp_key || trim(line).starts_with("-----BEGIN PGP ")) {
      in_pgp_key = !trim(line).starts_with("-----END PGP ");
      continue;
    }
    auto key = read_age_key(trim(line));
    if (!key)
      return Error(Reason::kBadRequest, "line " + std::to_string(number) + " is no age key (AGE-SECRET-KEY-1...)");
    keys.push_back(std::move(*key));
  }
  if (keys.size() > kMostAgeKeys) return Error(Reason::kBadRequest, "more than 64 age keys");
  return keys;
}

Result<std::string> age_decrypt(std::string_view file, const std::vector<AgeKey>& keys) {
  constexpr std::string_view kBegin = "-----BEGIN AGE ENCRYPTED FILE-----", kEnd = "\n-----END AGE ENCRYPTED FILE-----";
  std::string unarmored;
  if (const std::string_view text = trim(file); text.starts_with(kBegin) && text.ends_with(kEnd))
    file = unarmored =
        base64_decode(text.substr(kBegin.size(), text.size() - kBegin.size() - kEnd.size())).value_or("");
  const std::string file_key = TRY(open_age_header(file, keys));
  if (file.size() < 32) return bad_age_file();
  const std::string key = derive_key(file_key, file.substr(0, 16), "payload");
  std::string out, nonce(12, '\0');  // the number of the chunk, and whether it is the last
  for (size_t at = 16, number = 0; at < file.size(); at += kAgeChunk, ++number) {
    for (size_t i = 0; i < 4; ++i) nonce[10 - i] = static_cast<char>(number >> 8 * i);
    nonce[11] = file.size() - at <= kAgeChunk ? 1 : 0;
    const auto chunk = open_authenticated(EVP_chacha20_poly1305(), key, nonce, "", file.substr(at, kAgeChunk));
    if (!chunk || (chunk->empty() && number > 0)) return bad_age_file();
    out += *chunk;
  }
  return out;
}

}  // namespace skerry::crypt

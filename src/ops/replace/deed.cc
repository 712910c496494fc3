#include "ops/replace/deed.h"

#include "kube/auth/certificates.h"
#include "kube/auth/openssl.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"

namespace skerry::estate {
namespace {

constexpr std::string_view kCodeLetters = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
constexpr size_t kRandomLetters = 26, kCheckLetters = 2, kWordLetters = 12;
constexpr size_t kKeyBytes = 32, kSignatureBytes = 64;
constexpr int64_t kLastEpoch = 1'000'000'000;

std::string letters_of(std::string bytes, size_t count) {
  bytes.resize(count);
  for (char& c : bytes) c = kCodeLetters[static_cast<unsigned char>(c) % kCodeLetters.size()];
  return bytes;
}

std::string in_groups(std::string letters) {
  for (size_t at = 4; at < letters.size(); at += 5) letters.insert(at, "-");
  return letters;
}

std::string with_check(const std::string& letters) {
  return in_groups(letters + letters_of(crypt::sha256(letters), kCheckLetters));
}

// Ed25519. What follows fails only for want of memory, and then gives a key or signature that nobody takes.
auth::KeyPtr signing_key(const std::string& secret) {
  const std::string raw = crypt::hmac_sha256(secret, "sign");
  return auth::KeyPtr(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, crypt::data_of(raw), raw.size()));
}

std::string public_key_of(const std::string& secret) {
  std::string key(kKeyBytes, '\0');
  size_t size = key.size();
  EVP_PKEY_get_raw_public_key(signing_key(secret).get(), crypt::data_of(key), &size);
  return base64url_encode(key);
}

std::string signature_by(const std::string& secret, std::string_view text) {
  const auth::KeyPtr key = signing_key(secret);
  const auth::DigestPtr context(EVP_MD_CTX_new());
  std::string signature(kSignatureBytes, '\0');
  size_t size = signature.size();
  if (context && EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1)
    EVP_DigestSign(context.get(), crypt::data_of(signature), &size, crypt::data_of(text), text.size());
  return base64url_encode(signature);
}

bool is_signed(std::string_view public_key, std::string_view text, std::string_view signature) {
  const std::string raw = base64url_decode(public_key).value_or(""), proof = base64url_decode(signature).value_or("");
  const auth::KeyPtr key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, crypt::data_of(raw), raw.size()));
  const auth::DigestPtr context(EVP_MD_CTX_new());
  const bool good =
      key && context && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
      EVP_DigestVerify(context.get(), crypt::data_of(proof), proof.size(), crypt::data_of(text), text.size()) == 1;
  ERR_clear_error();
  return good;
}

std::string terms_of(const Deed& deed) {
  return join({"deed1", deed.name, std::to_string(deed.epoch), deed.salt, deed.key}, ":");
}

}  // namespace

std::string make_code(Random& random) { return with_check(letters_of(random.bytes(kRandomLetters), kRandomLetters)); }

Result<std::string> parse_code(std::string_view text) {
  std::string letters;
  for (const char c : to_lower(TRY(decode_user_secret(text))))
    if (c != '-' && c != ' ')
      letters += c == 'o' ? '0' : c == 'i' || c == 'l' ? '1' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 32 : c);
  std::string code = with_check(letters.substr(0, kRandomLetters));
  if (letters.size() == kRandomLetters + kCheckLetters && code == in_groups(letters)) return code;
  return Error(Reason::kBadRequest,
               "the recovery code is mistyped: it must have seven groups of four letters and digits");
}

std::string seed_of(const std::string& code, const std::string& node) {
  return crypt::hmac_sha256(code, "skerry swap " + node);
}

std::string recovery_key(const std::string& seed) { return public_key_of(seed); }

std::string word_of(std::string_view secret) { return in_groups(letters_of(crypt::sha256(secret), kWordLetters)); }

Result<Deed> Deed::parse(std::string_view text) {
  const auto parts = split(text.substr(0, 600), ':');
  const int64_t epoch = parts.size() == 6 ? parse_int(parts[2]).value_or(-1) : -1;
  if (epoch < 0 || epoch > kLastEpoch || parts[0] != "deed1" || !is_dns_subdomain(parts[1]))
    return Error(Reason::kUnauthorized, "the node's identity claim is invalid");
  return Deed{std::string(parts[1]), epoch, std::string(parts[3]), std::string(parts[4]), std::string(parts[5])};
}

std::string Deed::text() const { return terms_of(*this) + ":" + signature; }

bool Deed::is_by(const std::string& recovery) const { return is_signed(recovery, terms_of(*this), signature); }

Holder Holder::of(const std::string& seed, Deed deed) {
  std::string secret = crypt::hmac_sha256(seed, "holder " + std::to_string(deed.epoch) + " " + deed.salt);
  return {std::move(deed), std::move(secret)};
}

Holder Holder::make(const std::string& seed, const std::string& name, int64_t epoch, Random& random) {
  Holder made = of(seed, {name, epoch, base64url_encode(random.bytes(12)), "", ""});
  made.deed.key = public_key_of(made.secret);
  made.deed.signature = signature_by(seed, terms_of(made.deed));
  return made;
}

std::string Holder::state(Json says, std::string_view payload) const {
  says["sum"] = auth::sha256_hex(payload);
  const std::string line = deed.text() + " " + json::dump(says);
  return (signature_by(secret, line) + " " + line + "\n").append(payload);
}

Result<Statement> Statement::read(std::string_view text) {
  const Error forged(Reason::kUnauthorized, "the message is not signed with the key of a node's identity claim");
  const size_t end = text.find('\n'), first = text.find(' '), second = text.find(' ', first + 1);
  if (end > kLongestStatement || first > end || second > end) return forged;
  Deed deed = TRY(Deed::parse(text.substr(first + 1, second - first - 1)));
  if (!is_signed(deed.key, text.substr(first + 1, end - first - 1), text.substr(0, first))) return forged;
  Json says = TRY(json::parse_json(text.substr(second + 1, end - second - 1)));
  const std::string_view payload = text.substr(end + 1);
  if (json::str(says, "sum") != auth::sha256_hex(payload)) return forged;
  return Statement{std::move(deed), std::move(says), std::string(payload)};
}

}  // namespace skerry::estate

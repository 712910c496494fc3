// Hashes, random text, passwords and encryption.
#include <openssl/evp.h>
#include <zlib.h>

#include "delivery/helm/rendering.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/crypto/box.h"
#include "lib/crypto/password_hash.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"

namespace skerry::helm {
namespace {

Result<Value> random_text(const Call& c, int (*allowed)(int)) {
  Random* random = TRY(rendering(c).random("text " + c[0].text()));
  std::string out;
  while (std::ssize(out) < c.number(0) && c.heap.work(kStepsOfARandomNumber))
    if (const int sign = ' ' + static_cast<int>(random->below(95)); allowed(sign)) out += static_cast<char>(sign);
  return result_of(std::move(out));
}

Result<Value> random_bytes(const Call& c) {
  Random* random = TRY(rendering(c).random("bytes"));
  const auto count = static_cast<uint64_t>(c.number(0));
  if (!c.heap.spend(count) || !c.heap.work(count * kStepsOfARandomNumber)) return over_budget();
  return result_of(base64_encode(random->bytes(static_cast<size_t>(count))));
}

Result<Value> random_number(const Call& c) {
  if (c.number(1) <= c.number(0)) return chart_error("invalid argument to Intn");
  const auto least = static_cast<uint64_t>(c.number(0));
  return Value::integer(static_cast<int64_t>(
      least + TRY(rendering(c).random("number"))->below(static_cast<uint64_t>(c.number(1)) - least)));
}

Result<Value> random_uuid(const Call& c) { return result_of(TRY(rendering(c).random("uuid"))->uuid()); }

Result<Value> shuffled(const Call& c) {
  Random* random = TRY(rendering(c).random("shuffle"));
  std::string out;
  for (auto signs = split_text(c.heap, c.text(0), ""); !signs.empty() && c.heap.work(kStepsOfARandomNumber);
       signs.pop_back())
    out += std::exchange(signs[static_cast<size_t>(random->below(signs.size()))], signs.back());
  return result_of(std::move(out));
}

Result<Value> hashed_password(const Call& c, const std::string& before) {
  const std::string& password = c.args.back().string();
  if (password.size() > 72) return chart_error("password length exceeds 72 bytes");
  if (!c.heap.work(kStepsOfAKey)) return over_budget();
  const std::string salt = TRY(rendering(c).random("salt " + before + password))->bytes(16);
  const Result<std::string> hash = crypt::bcrypt(password, salt);
  if (!hash) return chart_error(hash.error().message);
  return result_of(before + *hash);
}

Result<Value> htpasswd_line(const Call& c) {
  if (c.text(0).find(':') != std::string::npos) return chart_error("invalid username: " + c.text(0));
  return hashed_password(c, c.text(0) + ":");
}

// The Master Password algorithm: each letter of a shape stands for a class of characters.
constexpr std::pair<std::string_view, std::string_view> kPasswordShapes[] = {
    {"maximum", "anoxxxxxxxxxxxxxxxxx axxxxxxxxxxxxxxxxxno"},
    {"long",
     "CvcvnoCvcvCvcv CvcvCvcvnoCvcv CvcvCvcvCvcvno CvccnoCvcvCvcv CvccCvcvnoCvcv CvccCvcvCvcvno CvcvnoCvccCvcv "
     "CvcvCvccnoCvcv CvcvCvccCvcvno CvcvnoCvcvCvcc CvcvCvcvnoCvcc CvcvCvcvCvccno CvccnoCvccCvcv CvccCvccnoCvcv "
     "CvccCvccCvcvno CvcvnoCvccCvcc CvcvCvccnoCvcc CvcvCvccCvccno CvccnoCvcvCvcc CvccCvcvnoCvcc CvccCvcvCvccno"},
    {"medium", "CvcnoCvc CvcCvcno"},
    {"short", "Cvcn"},
    {"basic", "aaanaaan aannaaan aaannaaa"},
    {"pin", "nnnn"},
};

std::string_view password_signs(char letter) {
  constexpr std::string_view kAll = "AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz0123456789!@#$%^&*()";
  constexpr std::string_view kClasses[] = {kAll.substr(5, 5),         kAll.substr(10, 21), kAll.substr(31, 21),
                                           kAll.substr(52, 10),       kAll.substr(0, 52),  kAll,
                                           "@&%?,=[]_:-+*$#!'^~;()/."};
  return kClasses[std::string_view("vCcnaxo").find(letter)];
}

// derivePassword COUNTER SHAPE PASSWORD USER SITE
Result<Value> derived_password(const Call& c) {
  auto word = [](uint64_t n) {
    return std::string{static_cast<char>(n >> 24), static_cast<char>(n >> 16), static_cast<char>(n >> 8),
                       static_cast<char>(n)};
  };
  auto scoped = [&](const std::string& name) { return "com.lyndir.masterpassword" + word(name.size()) + name; };
  for (const auto& [name, all] : kPasswordShapes) {
    if (name != c.text(1)) continue;
    const std::string salt = scoped(c.text(3));
    std::string key(64, '\0'), out;
    if (!c.heap.work(kStepsOfAKey) || EVP_PBE_scrypt(c.text(2).data(), c[2].size(), crypt::data_of(salt), salt.size(),
                                                     32768, 8, 2, 64 << 20, crypt::data_of(key), key.size()) != 1)
      return over_budget();
    const std::string seed = crypt::hmac_sha256(key, scoped(c.text(4)) + word(static_cast<uint64_t>(c.number(0))));
    const unsigned char* byte = crypt::data_of(seed);
    const auto shapes = split(all, ' ');
    for (char letter : shapes[*byte % shapes.size()])
      out += password_signs(letter)[*++byte % password_signs(letter).size()];
    return result_of(std::move(out));
  }
  return chart_error("cannot find password template " + c.text(1));
}

Result<Value> with_aes(const Call& c, bool encrypt) {
  if (is_empty(c[1])) return c[1];
  std::string key = c.text(0);
  key.resize(32);
  if (encrypt) {
    Random* random = TRY(rendering(c).random("vector " + c.text(1)));
    return result_of(base64_encode(TRY(crypt::seal(crypt::Method::kAesCbc, key, "", c.text(1), *random))));
  }
  auto plain = crypt::unseal(crypt::Method::kAesCbc, key, "", base64_decode(c.text(1)).value_or(""));
  return plain ? result_of(std::move(*plain)) : chart_error("the text was not encrypted with this password");
}

constexpr Function kSecretFunctions[] = {
    {"sha1sum", "s", GIVES(hex_encode(hash_with(EVP_sha1(), c.text(0))))},
    {"sha256sum", "s", GIVES(crypt::sha256_hex(c.text(0)))},
    {"sha512sum", "s", GIVES(hex_encode(hash_with(EVP_sha512(), c.text(0))))},
    {"adler32sum", "s", GIVES(std::to_string(adler32_z(1, crypt::data_of(c.text(0)), c[0].size())))},
    {"randAlphaNum", "i", GIVES(random_text(c, isalnum))},
    {"randAlpha", "i", GIVES(random_text(c, isalpha))},
    {"randNumeric", "i", GIVES(random_text(c, isdigit))},
    {"randAscii", "i", GIVES(random_text(c, isprint))},
    {"randBytes", "i", random_bytes},
    {"randInt", "ii", random_number},
    {"uuidv4", "", random_uuid},
    {"shuffle", "s", shuffled},
    {"bcrypt", "s", GIVES(hashed_password(c, ""))},
    {"htpasswd", "ss", htpasswd_line},
    {"derivePassword", "issss", derived_password},
    {"encryptAES", "ss", GIVES(with_aes(c, true))},
    {"decryptAES", "ss", GIVES(with_aes(c, false))},
};

}  // namespace

Functions secret_functions() { return kSecretFunctions; }

uint64_t StableRandom::next() {
  uint64_t number = 0;
  for (unsigned char byte : crypt::hmac_sha256(secret_, std::to_string(count_++))) number = number << 8 | byte;
  return number;
}

}  // namespace skerry::helm

#include "lib/crypto/crypt_fallback.h"

#include <vector>

#include "lib/base/hash.h"

namespace skerry::crypt {
namespace {

// The base64 of crypt(3): the bytes are permuted, and the lowest bits come first.
std::string encode_crypt_digest(const std::string& digest, const std::vector<size_t>& order) {
  constexpr std::string_view kDigits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text;
  unsigned pending = 0, bits = 0;
  for (const size_t index : order) {
    pending |= unsigned{static_cast<unsigned char>(digest[index])} << bits;
    for (bits += 8; bits >= 6; bits -= 6, pending >>= 6) text += kDigits[pending & 63];
  }
  return text + kDigits[pending];
}

std::string repeat_to_size(const std::string& text, size_t size) {
  std::string result;
  while (result.size() < size) result += text;
  return result.substr(0, size);
}

std::string stretch_digest(const EVP_MD* algorithm, std::string digest, const std::string& password,
                           const std::string& salt, int64_t rounds) {
  for (int64_t round = 0; round < rounds; ++round) {
    const bool odd = round % 2 != 0;
    std::string input = odd ? password : digest;
    if (round % 3 != 0) input += salt;
    if (round % 7 != 0) input += password;
    input += odd ? digest : password;
    digest = hash_with(algorithm, input);
  }
  return digest;
}

}  // namespace

std::string md5_crypt_checksum(std::string_view scheme, const std::string& password, const std::string& salt) {
  const std::string alternate = hash_with(EVP_md5(), password + salt + password);
  std::string input = password + "$" + std::string(scheme) + "$" + salt + repeat_to_size(alternate, password.size());
  for (size_t bits = password.size(); bits != 0; bits /= 2) input += bits % 2 != 0 ? '\0' : password[0];
  return encode_crypt_digest(stretch_digest(EVP_md5(), hash_with(EVP_md5(), input), password, salt, 1000),
                             {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11});
}

std::string sha_crypt_checksum(std::string_view scheme, const std::string& password, const std::string& salt,
                               int64_t rounds) {
  const EVP_MD* algorithm = scheme == "5" ? EVP_sha256() : EVP_sha512();
  const std::string alternate = hash_with(algorithm, password + salt + password);
  std::string input = password + salt + repeat_to_size(alternate, password.size());
  for (size_t bits = password.size(); bits != 0; bits /= 2) input += bits % 2 != 0 ? alternate : password;
  const std::string initial = hash_with(algorithm, input);
  const auto derive = [&](const std::string& text, size_t times) {
    return repeat_to_size(hash_with(algorithm, repeat_to_size(text, times * text.size())), text.size());
  };
  const std::string digest = stretch_digest(algorithm, initial, derive(password, password.size()),
                                            derive(salt, 16 + static_cast<unsigned char>(initial[0])), rounds);

  // Each group takes one byte from each third of the digest, and starts with another third.
  const size_t third = digest.size() / 3, rotation = scheme == "5" ? 2 : 1;
  std::vector<size_t> order;
  for (size_t i = 0; i < third; ++i)
    for (const size_t place : {2, 1, 0}) order.push_back(i + third * ((i * rotation + place) % 3));
  for (size_t i = 3 * third; i < digest.size(); ++i) order.push_back(i);
  return encode_crypt_digest(digest, order);
}

}  // namespace skerry::crypt

#include "lib/crypto/bcrypt.h"

#include <array>
#include <cstdint>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::crypt {
namespace {

constexpr size_t kSubkeys = 18, kBlowfishWords = kSubkeys + 4 * 256;

// Blowfish begins with the fraction of pi, which is 16 atan(1/5) - 4 atan(1/239).
std::vector<uint32_t> fraction_of_pi() {
  constexpr size_t kWords = kBlowfishWords + 3;  // one before the point, two against rounding
  std::vector<int64_t> sum(kWords);
  for (auto [factor, x] : {std::pair<int64_t, uint64_t>(16, 5), {-4, 239}}) {
    std::vector<uint64_t> power(kWords);
    power[0] = x;
    for (size_t first = 0, odd = 1; first < kWords; first += power[first] == 0, odd += 2, factor = -factor) {
      uint64_t rest = 0, term = 0;
      for (size_t i = first; i < kWords; ++i, rest %= x * x, term %= odd) {
        rest = rest << 32 | power[i];
        power[i] = rest / (x * x);
        term = term << 32 | power[i];
        sum[i] += factor * static_cast<int64_t>(term / odd);
      }
    }
  }
  for (size_t i = kWords - 1; i > 0; --i) sum[i - 1] += sum[i] >> 32;
  return {sum.begin() + 1, sum.end() - 2};
}

// Of bytes that are repeated without end.
uint32_t cyclic_word(std::string_view bytes, size_t number) {
  uint32_t word = 0;
  for (size_t i = 0; i < 4; ++i) word = word << 8 | static_cast<unsigned char>(bytes[(4 * number + i) % bytes.size()]);
  return word;
}

void blowfish_encrypt(const uint32_t* state, uint32_t& left, uint32_t& right) {
  const uint32_t* box = state + kSubkeys;
  for (size_t round = 0; round < 16; ++round) {
    const uint32_t x = left ^ state[round];
    left = right ^ (((box[x >> 24] + box[256 + (x >> 16 & 255)]) ^ box[512 + (x >> 8 & 255)]) + box[768 + (x & 255)]);
    right = x;
  }
  std::swap(left, right);
  left ^= state[17], right ^= state[16];
}

void blowfish_expand(uint32_t* state, std::string_view key, std::string_view salt = {}) {
  for (size_t i = 0; i < kSubkeys; ++i) state[i] ^= cyclic_word(key, i);
  uint32_t left = 0, right = 0;
  for (size_t i = 0; i < kBlowfishWords; i += 2) {
    if (!salt.empty()) left ^= cyclic_word(salt, i), right ^= cyclic_word(salt, i + 1);
    blowfish_encrypt(state, left, right);
    state[i] = left, state[i + 1] = right;
  }
}

// Base64 with an alphabet that begins two places earlier.
std::string bcrypt_text(std::string_view bytes) {
  constexpr std::string_view kBoth = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string text = base64url_encode(bytes);
  for (char& c : text) c = kBoth[kBoth.find(c) - 2];
  return text;
}

}  // namespace

std::string bcrypt(std::string_view password, std::string_view salt, int cost) {
  static const std::vector<uint32_t> kPi = fraction_of_pi();
  std::vector<uint32_t> state = kPi;
  const std::string key = std::string(password) + '\0';
  blowfish_expand(state.data(), key, salt);
  for (uint32_t round = 0; round < 1u << cost; ++round)
    blowfish_expand(state.data(), key), blowfish_expand(state.data(), salt);
  std::string hash;
  for (size_t i = 0; i < 6; i += 2) {
    constexpr std::string_view kPlain = "OrpheanBeholderScryDoubt";
    uint32_t left = cyclic_word(kPlain, i), right = cyclic_word(kPlain, i + 1);
    for (int round = 0; round < 64; ++round) blowfish_encrypt(state.data(), left, right);
    for (int shift = 56; shift >= 0; shift -= 8) hash += static_cast<char>((uint64_t{left} << 32 | right) >> shift);
  }
  return (cost < 10 ? "$2a$0" : "$2a$") + std::to_string(cost) + "$" + bcrypt_text(salt) +
         bcrypt_text(hash.substr(0, 23));
}

}  // namespace skerry::crypt

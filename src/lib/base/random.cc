#include "lib/base/random.h"

#include <sys/random.h>

#include <cstdlib>

#include "lib/base/thread.h"

namespace skerry {

uint64_t Random::below(uint64_t bound) {
  // Rejection keeps it uniform.
  uint64_t limit = UINT64_MAX - UINT64_MAX % bound;
  uint64_t v = next();
  while (v >= limit) v = next();
  return v % bound;
}

void Random::fill(std::span<uint64_t> words) {
  for (uint64_t& word : words) word = next();
}

std::string Random::uuid() {
  uint64_t words[2];
  fill(words);
  words[0] = (words[0] & ~0xf000ULL) | 0x4000ULL;
  words[1] = (words[1] & ~(3ULL << 62)) | (2ULL << 62);
  std::string text(36, '-');
  size_t at = 0;
  for (const uint64_t word : words)
    for (int shift = 60; shift >= 0; shift -= 4) {
      if (at == 8 || at == 13 || at == 18 || at == 23) ++at;
      text[at++] = "0123456789abcdef"[word >> shift & 15];
    }
  return text;
}

std::string Random::name_suffix(size_t n) {
  static constexpr char kAlphabet[] = "bcdfghjklmnpqrstvwxz2456789";
  std::string out(n, '\0');
  for (char& c : out) c = kAlphabet[below(sizeof kAlphabet - 1)];
  return out;
}

std::string Random::bytes(size_t n) {
  std::string out;
  out.reserve(n + 8);
  while (out.size() < n) {
    uint64_t v = next();
    out.append(reinterpret_cast<const char*>(&v), sizeof v);
  }
  out.resize(n);
  return out;
}

uint64_t SystemRandom::next() {
  if (detail::simulator) [[unlikely]]
    return detail::simulator->random();
  uint64_t v;
  if (getrandom(&v, sizeof v, 0) != static_cast<ssize_t>(sizeof v)) std::abort();  // cannot fail for 8 bytes after boot
  return v;
}

void SystemRandom::fill(std::span<uint64_t> words) {
  if (detail::simulator || getrandom(words.data(), words.size_bytes(), 0) != static_cast<ssize_t>(words.size_bytes()))
    Random::fill(words);
}

}  // namespace skerry

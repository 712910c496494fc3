// Finds the punctuation of JSON text 64 bytes at a time, without a branch for each string. Internal to json.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>

#include "lib/base/byte_search.h"

namespace skerry::json {

// Marks the bytes that are inside strings, block after block.
class StringMarker {
 public:
  uint64_t next(const char* block) {
    uint64_t escaped = std::exchange(escapes_next_, 0);
    for (uint64_t rest = mark_64_bytes(block, [](auto c) { return c == '\\'; }) & ~escaped; rest != 0;) {
      const uint64_t backslash = rest & -rest;
      escaped |= backslash << 1;
      escapes_next_ = backslash >> 63;
      rest &= ~(backslash | backslash << 1);
    }
    // A byte is inside a string if an odd number of quotes leads up to it.
    uint64_t inside = mark_64_bytes(block, [](auto c) { return c == '"'; }) & ~escaped;
#pragma GCC unroll 6
    for (int shift = 1; shift < 64; shift *= 2) inside ^= inside << shift;
    inside ^= continues_;
    continues_ = -(inside >> 63);
    return inside;
  }

  // Whether the next block begins inside a string, and not with an escaped byte.
  bool is_in_plain_string() const { return continues_ != 0 && escapes_next_ == 0; }

 private:
  uint64_t escapes_next_ = 0;  // 1 if the last block ended with an escaping backslash
  uint64_t continues_ = 0;     // all ones if it ended inside a string
};

inline constexpr auto kEndsPlainText = [](auto c) { return (c == '"') | (c == '\\'); };
inline constexpr auto kIsBracket = [](auto c) { return ((c | ' ') == '{') | ((c | ' ') == '}'); };
inline bool opens_container(char c) { return c == '{' || c == '['; }

// Returns the index of the first byte from `at` on that is outside strings, passes `test` (as for find_byte(), and
// never for a space or a quote) and for whose index `stops` returns true; npos if there is none. `at` is outside
// strings.
template <class Test, class Stops>
size_t find_outside_strings(std::string_view text, size_t at, Test test, Stops stops) {
  StringMarker strings;
  std::array<char, 64> last;
  for (; at < text.size(); at += last.size()) {
    if (strings.is_in_plain_string()) at = find_byte(text.begin() + at, text.end(), kEndsPlainText) - text.begin();
    const char* block = text.data() + at;
    if (text.size() - at < last.size()) {
      last.fill(' ');
      text.copy(last.data(), last.size(), at);
      block = last.data();
    }
    for (uint64_t marks = mark_64_bytes(block, test) & ~strings.next(block); marks != 0; marks &= marks - 1)
      if (const size_t index = at + static_cast<size_t>(std::countr_zero(marks)); stops(index)) return index;
  }
  return std::string_view::npos;
}

}  // namespace skerry::json

// What regular expressions ask of a place in a text.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

namespace skerry::regex_text {

// The sign that begins there and its length; what is no UTF-8 counts byte by byte as U+FFFD.
inline std::pair<uint32_t, size_t> sign_at(std::string_view text, size_t at) {
  auto byte = [&](size_t i) { return static_cast<unsigned char>(text[at + i]); };
  uint32_t c = byte(0);
  if (c < 0x80) return {c, 1};
  size_t length = c < 0xc2 ? 0 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : c < 0xf5 ? 4 : 0;
  if (length == 0 || at + length > text.size()) return {0xfffd, 1};
  c &= 0x7fu >> length;
  for (size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return {0xfffd, 1};
    c = c << 6 | (byte(i) & 0x3fu);
  }
  return {c, length};
}

inline bool is_word(std::string_view text, size_t at) {
  if (at >= text.size()) return false;
  char c = text[at];
  return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_';
}

template <class Op>  // Regex::Op, which is private
bool fits_place(Op op, std::string_view text, size_t at) {
  if (op == Op::kBegin || op == Op::kLineBegin) return at == 0 || (op == Op::kLineBegin && text[at - 1] == '\n');
  if (op == Op::kEnd || op == Op::kLineEnd) return at == text.size() || (op == Op::kLineEnd && text[at] == '\n');
  return (is_word(text, at - 1) != is_word(text, at)) == (op == Op::kWord);
}

}  // namespace skerry::regex_text

#include "lib/base/user_text.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "lib/base/strings.h"

namespace skerry {
namespace {

constexpr std::string_view kUtf8ByteOrderMark = "\xEF\xBB\xBF";

enum class TextEncoding { kUtf8, kUtf16Little, kUtf16Big, kUtf32 };

TextEncoding detect_text_encoding(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) return TextEncoding::kUtf32;
  if (bytes.starts_with("\xFF\xFE")) return TextEncoding::kUtf16Little;
  if (bytes.starts_with("\xFE\xFF")) return TextEncoding::kUtf16Big;
  if (bytes.size() < 2) return TextEncoding::kUtf8;
  const auto is_ascii_at = [&](size_t i) { return bytes[i] != 0 && static_cast<uint8_t>(bytes[i]) < 0x80; };
  if (bytes.size() >= 4 &&
      ((is_ascii_at(0) && bytes.substr(1, 3) == "\0\0\0"sv) || (is_ascii_at(3) && bytes.substr(0, 3) == "\0\0\0"sv)))
    return TextEncoding::kUtf32;
  if (is_ascii_at(0) && bytes[1] == 0) return TextEncoding::kUtf16Little;
  if (bytes[0] == 0 && is_ascii_at(1)) return TextEncoding::kUtf16Big;
  return TextEncoding::kUtf8;
}

// The number of the line that continues after `before`, whose line endings may be of any kind.
size_t line_number_after(std::string_view before) {
  size_t line = 1;
  for (size_t i = 0; i < before.size(); ++i)
    if (before[i] == '\r' || (before[i] == '\n' && (i == 0 || before[i - 1] != '\r'))) ++line;
  return line;
}

void append_code_point(std::string& out, uint32_t code) {
  static constexpr uint32_t kLeadBits[] = {0x00, 0xC0, 0xE0, 0xF0};
  const int more = (code >= 0x80 ? 1 : 0) + (code >= 0x800 ? 1 : 0) + (code >= 0x10000 ? 1 : 0);
  out += static_cast<char>(kLeadBits[more] | (code >> (6 * more)));
  for (int i = more - 1; i >= 0; --i) out += static_cast<char>(0x80 | ((code >> (6 * i)) & 0x3F));
}

Result<std::string> utf16_to_utf8(std::string_view bytes, bool big_endian) {
  const auto unit_at = [&](size_t i) -> uint32_t {
    return static_cast<uint8_t>(bytes[big_endian ? i : i + 1]) << 8 |
           static_cast<uint8_t>(bytes[big_endian ? i + 1 : i]);
  };
  std::string text;
  text.reserve(bytes.size() / 2);
  for (size_t i = 0; i + 1 < bytes.size(); i += 2) {
    uint32_t code = unit_at(i);
    if (code >= 0xD800 && code < 0xE000) {
      if (code >= 0xDC00 || i + 3 >= bytes.size() || (unit_at(i + 2) & 0xFC00) != 0xDC00)
        return error_at_line(line_number_after(text), "invalid UTF-16: a surrogate is not part of a pair");
      i += 2;
      code = 0x10000 + ((code - 0xD800) << 10) + (unit_at(i) - 0xDC00);
    }
    append_code_point(text, code);
  }
  if (bytes.size() % 2 != 0)
    return error_at_line(line_number_after(text), "invalid UTF-16: the text ends in the middle of a character");
  return text;
}

void normalize_line_endings(std::string& text) {
  size_t out = text.find('\r');
  if (out == std::string::npos) return;
  for (size_t in = out; in < text.size(); ++in) {
    const char c = text[in];
    if (c == '\r' && in + 1 < text.size() && text[in + 1] == '\n') ++in;
    text[out++] = c == '\r' ? '\n' : c;
  }
  text.resize(out);
}

}  // namespace

size_t find_invalid_utf8(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    uint64_t word = 0;
    if (text.size() - at >= sizeof word) {
      std::memcpy(&word, text.data() + at, sizeof word);
      if ((word & 0x8080808080808080) == 0) {
        at += sizeof word;
        continue;
      }
    }
    const size_t size = utf8_character_size(text.substr(at));
    if (size == 0) return at;
    at += size;
  }
  return std::string_view::npos;
}

size_t utf8_character_size(std::string_view text) {
  if (text.empty()) return 0;
  const auto first = static_cast<uint8_t>(text[0]);
  if (first < 0x80) return 1;
  if (first < 0xC2 || first > 0xF4) return 0;
  const size_t size = first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
  if (text.size() < size) return 0;
  uint32_t code = first & (0x7FU >> size);
  for (size_t i = 1; i < size; ++i) {
    const auto next = static_cast<uint8_t>(text[i]);
    if ((next & 0xC0) != 0x80) return 0;
    code = code << 6 | (next & 0x3FU);
  }
  const bool overlong = (size == 3 && code < 0x800) || (size == 4 && code < 0x10000);
  return overlong || (code >= 0xD800 && code < 0xE000) || code > 0x10FFFF ? 0 : size;
}

Result<std::string> decode_user_bytes(std::string_view bytes) {
  const TextEncoding encoding = detect_text_encoding(bytes);
  if (encoding == TextEncoding::kUtf32) return error_at_line(1, "UTF-32 is not supported; save the file as UTF-8");
  std::string text;
  if (encoding == TextEncoding::kUtf8) text = bytes;
  else text = TRY(utf16_to_utf8(bytes, encoding == TextEncoding::kUtf16Big));
  size_t start = 0;
  while (std::string_view(text).substr(start).starts_with(kUtf8ByteOrderMark)) start += kUtf8ByteOrderMark.size();
  text.erase(0, start);
  normalize_line_endings(text);
  if (const size_t at = text.find('\0'); at != std::string::npos)
    return error_at_line(line_number_after(std::string_view(text).substr(0, at)),
                         "found a NUL byte; the file is not text, is damaged or mixes encodings");
  return text;
}

Result<std::string> decode_user_text(std::string_view bytes) {
  std::string text = TRY(decode_user_bytes(bytes));
  if (const size_t at = find_invalid_utf8(text); at != std::string::npos)
    return error_at_line(line_number_after(std::string_view(text).substr(0, at)),
                         "invalid UTF-8; save the file as UTF-8");
  return text;
}

Result<std::vector<UserLine>> user_lines(std::string_view bytes) {
  const std::string text = TRY(decode_user_bytes(bytes));
  std::vector<UserLine> lines;
  size_t number = 0;
  for (std::string_view line : split(text, '\n')) {
    ++number;
    if (line.starts_with(kUtf8ByteOrderMark)) line.remove_prefix(kUtf8ByteOrderMark.size());
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(" \t\f\v")));
    if (!line.empty() && line.front() != '#') lines.push_back({number, std::string(line)});
  }
  return lines;
}

Result<std::string> decode_user_secret(std::string_view bytes) {
  const std::string text = TRY(decode_user_bytes(bytes));
  std::string secret;
  size_t number = 0;
  for (const std::string_view line : split(text, '\n')) {
    ++number;
    if (trim(line).empty()) continue;
    if (!secret.empty()) return error_at_line(number, "expected only one line, with the token or password");
    secret = trim(line);
  }
  return secret;
}

Error error_at_line(size_t line, std::string_view cause) {
  return {Reason::kBadRequest, "line " + std::to_string(line) + ": " + std::string(cause)};
}

Error in_file(std::string_view file, Error error) {
  error.message.insert(0, std::string(file) + ": ");
  return error;
}

}  // namespace skerry

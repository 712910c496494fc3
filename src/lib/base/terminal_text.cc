#include "lib/base/terminal_text.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry {
namespace {

// The number of bytes at the end of `text` that start a UTF-8 character and do not complete it.
size_t incomplete_utf8_suffix(std::string_view text) {
  for (size_t size = 1; size <= std::min<size_t>(3, text.size()); ++size) {
    const auto byte = static_cast<uint8_t>(text[text.size() - size]);
    if (byte < 0x80) return 0;
    if (byte >= 0xC0) return size < (byte < 0xE0 ? 2U : byte < 0xF0 ? 3U : 4U) ? size : 0;
  }
  return 0;
}

}  // namespace

std::string escape_for_terminal(std::string_view text) {
  const auto is_plain = [](char c) { return (c >= ' ' && c <= '~') || c == '\n' || c == '\t'; };
  std::string out;
  out.reserve(text.size());
  while (true) {
    const auto plain = static_cast<size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) return out;
    const std::string_view character = text.substr(0, std::max<size_t>(1, utf8_character_size(text)));
    text.remove_prefix(character.size());
    const auto first = static_cast<uint8_t>(character.front());
    const auto last = static_cast<uint8_t>(character.back());
    if (first == 0x1B) out += "^[";
    else if (first == '\r') out += "\\r";
    else if (first < 0x80) out += "\\u00" + hex_encode(character);
    else if (first < 0xA0) out += "\\x" + hex_encode(character);
    else if (first == 0xC2 && last < 0xA0) out += "\\u00" + hex_encode(character.substr(1));
    else out += character;
  }
}

std::string TerminalEscaper::escape(std::string_view piece) {
  std::string joined;
  if (!incomplete_.empty()) {
    joined = std::exchange(incomplete_, {}).append(piece);
    piece = joined;
  }
  const size_t complete = piece.size() - incomplete_utf8_suffix(piece);
  if (complete < piece.size()) incomplete_ = piece.substr(complete);
  return escape_for_terminal(piece.substr(0, complete));
}

std::string TerminalEscaper::finish() { return escape_for_terminal(std::exchange(incomplete_, {})); }

EscapingStream::~EscapingStream() { target_ << escaper_.finish(); }

std::streamsize EscapingStream::xsputn(const char* text, std::streamsize size) {
  return target_ << escaper_.escape({text, static_cast<size_t>(size)}) ? size : 0;
}

int EscapingStream::overflow(int c) {
  using Traits = std::char_traits<char>;
  if (c == Traits::eof()) return Traits::not_eof(c);
  const char byte = Traits::to_char_type(c);
  return xsputn(&byte, 1) == 1 ? c : Traits::eof();
}

int EscapingStream::sync() { return target_.flush() ? 0 : -1; }

std::ostream& unescaped(std::ostream& stream) {
  const auto* escaping = dynamic_cast<EscapingStream*>(&stream);
  return escaping != nullptr ? unescaped(escaping->target()) : stream;
}

}  // namespace skerry

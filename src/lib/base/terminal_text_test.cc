#include "lib/base/terminal_text.h"

#include <doctest/doctest.h>

#include <sstream>

namespace skerry {
namespace {

TEST_CASE("terminal text: control characters become text, however the writes are cut") {
  const std::string_view rows[][2] = {
      {"plain\ttext\n", "plain\ttext\n"},
      {"bad\r\x1b[31mgood", "bad\\r^[[31mgood"},
      {"\a\b\x7f", R"(\u0007\u0008\u007f)"},
      {"\xC2\x9B"
       "2J",
       R"(\u009b2J)"},
      {"\x9B"
       "2J",
       R"(\x9b2J)"},
      {"Û€😀\xC2\xA0", "Û€😀\xC2\xA0"},  // their bytes include 0x80 to 0x9f
      {"\xE2\x1b\xE2\x9B", "\xE2^[\xE2\\x9b"},
  };
  for (const auto& [text, escaped] : rows) {
    CHECK(escape_for_terminal(text) == escaped);
    std::ostringstream target;
    {
      EscapingStream stream(target);
      for (const char c : text) stream.put(c);
    }
    CHECK(target.str() == escaped);
  }
}

TEST_CASE("terminal text: data can bypass a stream, and a failed write is noticed") {
  std::ostringstream target;
  EscapingStream stream(target);
  stream << "\r";
  unescaped(stream) << "\r";
  CHECK(target.str() == "\\r\r");
  target.setstate(std::ios::badbit);
  CHECK(!(stream << "lost"));
}

}  // namespace
}  // namespace skerry

#include "lib/base/user_text.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/base/testing/saved_text.h"

namespace skerry {
namespace {

using namespace std::string_view_literals;

TEST_CASE("user text: every encoding and line ending gives the same text") {
  for (const auto& saved : test_support::ways_to_save("a: 1\n\nb: 2\n")) {
    INFO(saved.how);
    CHECK(trim(decode_user_text(saved.bytes).value_or("refused")) == "a: 1\n\nb: 2");
  }
  CHECK(*decode_user_text("\xFF\xFE\xE5\0\xAC\x20\x3D\xD8\x00\xDE"sv) == "å€😀");
  CHECK(*decode_user_text("å€😀 and more ASCII") == "å€😀 and more ASCII");
  CHECK(decode_user_text("")->empty());
}

TEST_CASE("user text: what is not text is refused with line and cause") {
  const std::string_view rows[][2] = {
      {"a\r\nb\rcaf\xE9 au lait\n", "line 3: invalid UTF-8"},
      {"a\n\xC0\x80", "line 2: invalid UTF-8"},
      {"\xE0\x9F\xBF", "line 1: invalid UTF-8"},
      {"\xED\xA0\x80", "line 1: invalid UTF-8"},
      {"\xF4\x90\x80\x80", "line 1: invalid UTF-8"},
      {"cut short \xE2\x82", "line 1: invalid UTF-8"},
      {"one\ntwo\0\0\0"sv, "line 2: found a NUL byte"},
      {"one\nt\0w\0o\0"sv, "line 2: found a NUL byte"},
      {"\xFF\xFEx\0\r\0\n\0y"sv, "line 2: invalid UTF-16"},
      {"\xFF\xFE\x3D\xD8x\0"sv, "line 1: invalid UTF-16"},
      {"\xFF\xFE\x00\xDE\x3D\xD8"sv, "line 1: invalid UTF-16"},
      {"\xFF\xFE\0\0x\0\0\0"sv, "line 1: UTF-32"},
      {"\0\0\0x"sv, "line 1: UTF-32"},
  };
  for (const auto& [bytes, message] : rows) {
    const auto text = decode_user_text(bytes);
    REQUIRE(!text);
    CHECK(text.error().message.substr(0, message.size()) == message);
  }
}

TEST_CASE("user text: lines keep their numbers, and a comment may be in Latin-1") {
  const auto lines = *user_lines("# caf\xE9\r\n\r\n  a=1 \r\n\xEF\xBB\xBFz=2");
  REQUIRE(lines.size() == 2);
  CHECK((lines[0].number == 3 && lines[0].text == "a=1 "));
  CHECK((lines[1].number == 4 && lines[1].text == "z=2"));
}

TEST_CASE("user text: a secret is one line") {
  CHECK(*decode_user_secret("\n #pass word\t\r\n\r\n") == "#pass word");
  CHECK(in_file("token", decode_user_secret("old\n\nnew\n")).error().message ==
        "token: line 3: expected only one line, with the token or password");
}

}  // namespace
}  // namespace skerry

#include "lib/json/plain.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::json;

TEST_CASE("plain JSON: values and texts are those of the library") {
  for (const char* text :
       {R"({})", R"([])", R"( { "a" : [ 1 , -2 , 0 , -0 , 1.5 , 1e3 , "x" , true , false , null ] , "b" : { } } )",
        R"({"b":1,"a":2,"b":{"c":3},"a":[]})", R"("")", R"(7)", R"("a\n\"b\u00e9\\")", "\"\xc3\xa9\x7f\"",
        R"({"a\tb":""})",
        R"([123456789012345678,1234567890123456789,18446744073709551615,18446744073709551616,-9223372036854775808])",
        R"(["long enough to have memory of its own, as most names have","<>&"])"}) {
    CAPTURE(text);
    const Json same = Json::parse(text);
    Json value;
    REQUIRE(read_plain(text, value));
    CHECK(value == same);
    CHECK(value.dump() == same.dump());  // numbers of the same kind
    CHECK(dump(value) == same.dump());
  }
}

TEST_CASE("plain JSON: what is wrong is not read") {
  for (const char* text :
       {"",      " ",      "{",       "[",    "\"",       "\"a",   "{\"a\"}", "{\"a\":}",      "{\"a\":1,}",
        "[1,]",  "[1 2]",  "01",      "-",    "1.",       "+1",    "tru",     "nulll",         "{} {}",
        "{a:1}", "\"\n\"", "\"\\x\"", "\"\\", "\"\xff\"", "1e999", "[1e]",    "\xef\xbb\xbf{}"}) {
    CAPTURE(text);
    Json value;
    CHECK_FALSE(read_plain(text, value));
  }
  auto nested = [](int depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  Json value;
  CHECK(read_plain(nested(kMaxDepth), value));
  CHECK_FALSE(read_plain(nested(kMaxDepth + 1), value));
}

TEST_CASE("plain JSON: every byte is written and read as by the library, at every place of a long string") {
  for (int byte = 0; byte < 256; ++byte)
    for (const size_t at : {0, 1, 15, 16, 17, 31, 39}) {
      std::string text(40, 'a');
      text[at] = static_cast<char>(byte);
      const Json value{{text, text + "\n\\"}};
      const std::string expected = value.dump(-1, ' ', false, Json::error_handler_t::replace);
      REQUIRE(dump(value) == expected);
      Json read;
      REQUIRE(read_plain(expected, read));
      REQUIRE(read == Json::parse(expected));
    }
}

#include "lib/base/regex.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("regex: Go's common syntax") {
  struct Case {
    std::string pattern, text;
    bool matches;
  };
  const Case cases[] = {{"^(?:web.*)$", "web-1", true},
                        {"^(?:web.*)$", "my-web", false},
                        {"a|b", "xbx", true},
                        {"^(?:a|b)$", "ab", false},
                        {"^a{2,3}$", "aa", true},
                        {"^a{2,3}$", "aaaa", false},
                        {"^a{2}$", "aa", true},
                        {"^a{2,}$", "a", false},
                        {"[a-c]+x", "zabcx", true},
                        {"^[^a-c]$", "d", true},
                        {"^[^a-c]$", "b", false},
                        {"\\d+", "a1", true},
                        {"^\\w+$", "a_1", true},
                        {"^\\.$", ".", true},
                        {"^\\.$", "x", false},
                        {"(?i)ABC", "xabcx", true},
                        {"^$", "", true},
                        {"", "x", true},
                        {"^(a(b)?)+$", "abaab", true},
                        {"^a+?$", "aaa", true},
                        {"[[:digit:]]", "5", true},
                        {"^[]a]$", "]", true},
                        {"a{x", "a{x", true},
                        {"^x*$", "", true},
                        {"^.$", "ü", true},
                        {"^[^a]$", "€", true},
                        {"^[α-ω]+$", "λόγος", false},
                        {"^[α-ω]+$", "λογος", true},
                        {"\\bfoo\\b", "a foo.", true},
                        {"\\bfoo\\b", "afoo", false},
                        {"^a.b$", "a\nb", false},
                        {"(?s)^a.b$", "a\nb", true},
                        {"(?m)^b$", "a\nb", true},
                        {"^(?i:a)b$", "Ab", true},
                        {"^(?i:a)b$", "AB", false},
                        {"^\\x41\\x{20ac}$", "A€", true},
                        {"^\\Qa.b\\E$", "a.b", true},
                        {"^\\Qa.b\\E$", "axb", false},
                        {"^[[:^digit:]\\d]$", "7", true},
                        {R"(^[\p{L}\p{Z}\p{N}_.:/=+\-@]*$)", "Größe 東京:٣", true},
                        {R"(^[\p{L}\p{Z}\p{N}_.:/=+\-@]*$)", "5 €", false},
                        {R"(^\p{Lu}\pL\PL\p{^N}\P{^N}$)", "Äλ1x2", true},
                        {R"(\p{Lu})", "äb", false},
                        {R"([^\pN])", "1½", false},
                        {R"((?i)\P{Lu})", "aA", false},
                        {"^[\\w.-]+@x$", "a-b.c@x", true}};
  for (const auto& c : cases) {
    CAPTURE(c.pattern);
    CAPTURE(c.text);
    auto regex = Regex::compile(c.pattern);
    REQUIRE(regex);
    CHECK(regex->search(c.text) == c.matches);
  }
  for (const char* wrong :
       {"(", "(a", "a)", "[", "[a", "*", "a**", "\\", "[z-a]", "a{5,2}", "(((((((a{1000}){1000}){1000}){1000})))",
        "((((){1000}){1000}){1000}){1000}", "(?P<x", "\\p", "\\p{L", "\\p{}", "\\pX"}) {
    CAPTURE(wrong);
    CHECK(!Regex::compile(wrong));
  }
  std::string letters;
  for (int i = 0; i < 50; ++i) letters += "\\pL";
  CHECK(Regex::compile(letters).error().message.starts_with("error parsing regexp: expression too large"));
  CHECK(Regex::compile("^(?:(()$").error().message == "error parsing regexp: missing closing ): `^(?:(()$`");
}

TEST_CASE("regex: of several matches it finds Go's") {
  struct Case {
    std::string pattern, text;
    std::string_view found;
  };
  const Case cases[] = {{"a+", "baaac", "aaa"},
                        {"a+?", "baaac", "a"},
                        {"a|ab", "xab", "a"},
                        {"ab|a", "xab", "ab"},
                        {"(a|ab)(c|bcd)", "abcd", "abcd"},
                        {"[0-9]*", "abc 123", ""},
                        {"[0-9]+$", "1 23", "23"},
                        {"(?U)a+", "aaa", "a"},
                        {"x*", "", ""}};
  for (const auto& c : cases) {
    CAPTURE(c.pattern);
    auto found = Regex::compile(c.pattern)->find(c.text);
    REQUIRE(found);
    CHECK(std::string_view(c.text).substr(found->first, found->second - found->first) == c.found);
  }
  CHECK(!Regex::compile("x")->find("abc"));
  CHECK(Regex::compile("b")->find("abcb", 2)->first == 3);
  CHECK(!Regex::compile("^b")->find("ab", 1));
}

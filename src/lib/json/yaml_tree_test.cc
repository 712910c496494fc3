#include "lib/json/yaml_tree.h"

#include <doctest/doctest.h>

#include "lib/json/documents.h"
#include "lib/json/extent.h"
#include "lib/json/yaml.h"

namespace skerry::json {
namespace {

// The documents as one JSON array, or the error.
std::string read_as_text(std::string_view text) {
  const auto documents = parse_yaml_stream(text, DuplicateKeys::kLastWins);
  return documents ? dump(Json(*documents)) : line_and_cause(documents.error());
}

struct ReaderCase {
  std::string_view text, expected;
};

void check_reader(std::initializer_list<ReaderCase> cases) {
  for (const ReaderCase& one : cases) {
    CAPTURE(one.text);
    CHECK(read_as_text(one.text) == std::string(one.expected));
  }
}

TEST_CASE("reader: malformed text is refused with the line that has to change") {
  check_reader({
      {"a: 1\nb: \"open\nc: 2\n", "line 2: found unexpected end of stream in line 3: this quote is not closed"},
      {"a: 'open\n---\nb: 2\n", "line 1: found unexpected document indicator in line 2: this quote is not closed"},
      {"a: \"open\nb: 1\nc: \"x\"\n", "line 3: did not find expected key (after a quote that opens in line 1)"},
      {"a: 1\nb\n", "line 2: could not find expected ':'"},
      {"a: [1,\n  2\nb: 3\n", "line 3: did not find expected ',' or ']' (the bracket opens in line 1)"},
      {" a: 1\nb: 2\n", "line 2: did not find expected <document start>"},
      {"a: 1\n...\nb: 2\n", "line 3: did not find expected <document start>"},
      {"a: 1\n----\nb: 2\n", "line 2: could not find expected ':'"},
      {"a: 1\n---\nb: 2\nc: \x1b\n", "line 4: control characters are not allowed"},
      {"a: &x 1\n---\nb: *x\n", "line 3: unknown anchor referenced. Put a value that starts with '*' in quotes"},
      {"a: \"\\ud83d\"\n", "line 1: found invalid Unicode character escape code"},
      {"a: 1\nb: {{ x }}\n", "line 2: invalid map key: a key must be a scalar. Put a value such as {{ x }} in quotes"},
      {"a: |\n  x\n  y\nb:\n  <<: 1\n", "line 5: map merge requires map or sequence of maps as the value"},
      {"a: 1\nb: !!int x\n", "line 2: the value does not have the type of its tag"},
      {"{\"a\": 1}\n{\"b\": 2}\n{\"c\":\n", "line 3: unexpected end of input; expected '[', '{', or a literal"},
      {"{\"a\": 1}\n{\"b\": 2}\nc\n", "line 3: expected '{' or '['"},
  });
}

TEST_CASE("reader: what kubectl's users write beyond libyaml's syntax") {
  check_reader({
      {R"({"a": "\ud83d\udd25"} {"b": 1.0})", "[{\"a\":\"\U0001F525\"},{\"b\":1}]"},
      {"{\"a\": \"x \u2028 \u0085\x7f\"}", "[{\"a\":\"x \u2028 \u0085\x7f\"}]"},
      {"a: \"\\ud83d\\udd25 \\\\ud83d\\'\"\nb: |\n  \\ud83d\\udd25\nc: '\\'\n",
       "[{\"a\":\"\U0001F525 \\\\ud83d'\",\"b\":\"\\\\ud83d\\\\udd25\\n\",\"c\":\"\\\\\"}]"},
      {"a: [fd00::, x]\nb: x:,y\n", R"([{"a":["fd00::","x"],"b":"x:,y"}])"},
      {"a: 1\n---#x\n\xef\xbb\xbf"
       "b: 2\n\xef\xbb\xbf--- {c: 3}\n",
       R"([{"a":1},{"b":2},{"c":3}])"},
      {"# x\n  a: 1\n  b: 2\n---\n  - c\n  - d\n", R"([{"a":1,"b":2},["c","d"]])"},
      {"a: |\n  x\n  \t# kept\n---\nb: 'x'\n\t\n\t# note\nc: 1\n", R"([{"a":"x\n\t# kept\n"},{"b":"x","c":1}])"},
      {"%YAML 1.2\n---\na: &k b\n*k: c\n", R"([{"a":"b","b":"c"}])"},
      {"a: &a {v: 1}\nb: &b {v: 2}\nc: {v: 0, <<: *a, <<: *b}\nd: {<<: [*a, *b]}\n",
       R"([{"a":{"v":1},"b":{"v":2},"c":{"v":2},"d":{"v":1}}])"},
  });
}

TEST_CASE("reader: documents and values know their lines") {
  for (const std::string_view text : {"# x\na: |\n  1\n  2\n---\n\nb: \"x\n  y\"\nc: 1.10\n",
                                      "\n{\"a\": 1\n}\n\n\n\n{\"b\":\n\"x\",\n\"c\": 1.10\n}"}) {
    std::vector<int> lines;
    REQUIRE(read_documents(text, [&](const Json&, int line) {
      lines.push_back(line);
      return Status();
    }));
    CHECK(lines == std::vector{2, 7});
    const auto trees = read_all_yaml_trees(text);
    REQUIRE(trees);
    CHECK(trees->back().children.back().line == 9);
    CHECK(trees->back().children.back().text == "1.10");
  }
}

TEST_CASE("reader: a second document is refused in a file of one, and reported in a body") {
  CHECK(*parse_yaml("---\n---\na: 1\n---\n# nothing\n") == Json{{"a", 1}});
  CHECK(parse_yaml("a: 1\n---\nb: 2\n").error().message ==
        "line 3: a second document starts here, but only one is allowed");
  for (const std::string_view text : {"a: 1\n---\nb: 2\n", " a: 1\n\nb: 2\n", "{\"a\": 1}\n\n{}"}) {
    CAPTURE(text);
    std::vector<std::string> warnings;
    CHECK(*parse_yaml_body(text, warnings) == Json{{"a", 1}});
    CHECK(warnings == std::vector<std::string>{"line 3: the text after the first document is ignored"});
  }
}

TEST_CASE("reader: punctuation inside a scalar does not count as values") {
  std::vector<std::string> warnings;
  const std::string dashboard(2 * kMaxBodyValues, ',');
  CHECK(*parse_yaml_body("a: |-\n  " + dashboard + "\n", warnings) == Json{{"a", dashboard}});
  std::string list = "[";
  for (size_t i = 0; i < kMaxBodyValues; ++i) list += "a,";
  CHECK(parse_yaml_body(list + "]", warnings).error().is(Reason::kRequestEntityTooLarge));
}

TEST_CASE("reader: a configuration file may have tabs in empty lines and comments in Latin-1") {
  const auto trees = read_all_yaml_trees("a: 'x'\n\t\n\t# note\n# Bj\xf8rn\nb: 2 # \xe5\n");
  REQUIRE(trees);
  CHECK(entries_of(trees->front()).size() == 2);
  CHECK(*parse_yaml("a: 'x'\n\t\n  \t# note\nb: 2\n") == Json{{"a", "x"}, {"b", 2}});
  CHECK(!parse_yaml("a: 'x'\n\t\nb: |\n  all:\n  \t# a part of the value\n"));
  CHECK(
      with_path("config.yaml", read_all_yaml_trees("a: 1\nb: \xe5\n").error()).message.starts_with("config.yaml:2: "));
}

}  // namespace
}  // namespace skerry::json

#include "node/pods/env_file.h"

#include <doctest/doctest.h>

TEST_CASE("env file: values are single-quoted literals, and the first assignment counts") {
  using namespace std::string_literals;
  const std::pair<std::string, std::string> rows[] = {
      {"", ""},
      {"K='a b'", "a b"},
      {"\n \t\n  # K='no'\n\tK='$x \\n \"#\"'\t# comment\n", "$x \\n \"#\""},
      {"K='one'\nK='two'\nnot checked", "one"},
      {"K='a\r\n\n # b'\r\n", "a\n\n # b"},
      {"OTHER='\nK=x\n'\nK='y'", "y"},
      {"K= 'a'", ""},
      {"OTHER= anything\nK='a=b'", "a=b"},
      {"export K='a'", ""},
      {"K", "line 1: missing '='"},
      {"\n='a'", "line 2: empty variable name"},
      {"K ='a'", "line 1: whitespace before '=' is not allowed"},
      {"K=", "line 1: value must be enclosed in single quotes"},
      {"OTHER=\"a\"\nK='b'", "line 1: value must be enclosed in single quotes"},
      {"K='a\nb'c", "line 2: unexpected content after closing quote"},
      {"K='a\nb\n", "line 1: unclosed single quote"},
      {"K='a\0b'"s, "line 1: value contains a NUL byte"},
  };
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto value = skerry::agent::find_in_env_file(row.first, "K");
    CHECK((value ? *value : value.error().message) == row.second);
  }
}

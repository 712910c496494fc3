#include "control/apiserver/warnings.h"

#include <doctest/doctest.h>

using namespace skerry::apiserver;

TEST_CASE("warnings: each is told once, and whole while there is room") {
  const std::string lengthy(3000, 'x');
  Warnings warnings;
  warnings.add({"b", lengthy, "", "a"});
  warnings.add({lengthy, "b"});
  CHECK(warnings.texts() == std::vector<std::string>{"b", lengthy, "a"});
  CHECK(warning_header("a \"b\"\r\nc\\") == R"(299 - "a \"b\"  c\\")");
}

TEST_CASE("warnings: of too many the first are told, cut between letters") {
  std::string lengthy;
  for (int i = 0; i < 300; ++i) lengthy += "ü";
  Warnings warnings;
  for (char first = 'a'; first <= 'z'; ++first) warnings.add({first + lengthy});
  REQUIRE(warnings.texts().size() == 16);
  CHECK(warnings.texts().back() == 'p' + lengthy.substr(0, 2 * 255));
}

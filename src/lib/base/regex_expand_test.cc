#include "lib/base/regex_expand.h"

#include <doctest/doctest.h>

#include <vector>

namespace skerry {
namespace {

TEST_CASE("regex_expand: references to groups are replaced as in Go") {
  const std::vector<std::string> names{"", "", "last"};
  const std::vector<std::string_view> groups{"ab", "a", "b"};
  const std::pair<const char*, const char*> cases[] = {{"$2-$1-$0", "b-a-ab"}, {"${1}x", "ax"},  {"$1x.", "."},
                                                       {"$last${last}", "bb"}, {"$3$other", ""}, {"$$1", "$1"},
                                                       {"a$", "a$"},           {"${1", "${1"},   {"${}$-", "${}$-"}};
  for (const auto& one : cases) {
    std::string out;
    append_expansion(out, one.first, names, groups);
    CHECK(out == one.second);
  }

  std::string out;
  append_expansion(out, "$last.", {}, groups);
  CHECK(out == ".");
  append_expansion(out, "$1$0$1", names, groups, [](size_t bytes) { return bytes < 2; });
  CHECK(out == ".a");
}

}  // namespace
}  // namespace skerry

#include "lib/base/semver.h"

#include <doctest/doctest.h>

TEST_CASE("semver: prerelease numbers compare by value, also with leading zeros") {
  const auto order = [](std::string_view a, std::string_view b) {
    const auto left = skerry::SemanticVersion::parse(a), right = skerry::SemanticVersion::parse(b);
    return left && right ? left->compare(*right) : 99;
  };
  CHECK(order("1.2.3-rc.02", "1.2.3-rc.2") == 0);
  CHECK(order("1.2.3-rc.02.4", "1.2.3-rc.2") == 1);
  CHECK(order("1.2.3-rc.2", "1.2.3-rc.02.4") == -1);
  CHECK(order("1.2.3-rc.09", "1.2.3-rc.10") == -1);
}

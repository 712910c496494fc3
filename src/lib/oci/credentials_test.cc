#include "lib/oci/credentials.h"

#include <doctest/doctest.h>

TEST_CASE("credentials: each label of a registry's name is a glob") {
  const auto matches = [](const std::string& key, const std::string& registry) {
    return !skerry::oci::credentials_in_docker_config("", R"({")" + key + R"(": {"username": "u"}})", registry).empty();
  };
  CHECK(matches("*.images.*.example", "1234.images.north.example"));
  CHECK(matches("eu-*.example:5000", "eu-1.example:5000"));
  CHECK(matches("[fd00::1]:5000", "[fd00::1]:5000"));
  CHECK_FALSE(matches("*.example", "a.b.example"));
  CHECK_FALSE(matches("*.example", "example"));
  CHECK_FALSE(matches("images.*", "images.example:5000"));
}

#include <doctest/doctest.h>

#include "lib/json/testing/random_json.h"
#include "lib/json/yaml.h"

namespace skerry::test_support {
namespace {

Json yaml_round_trip(const Json& value) {
  const std::string yaml = json::dump_yaml(value);
  auto parsed = json::parse_yaml(yaml);
  if (!parsed) FAIL(parsed.error().message, " in:\n", yaml, "written for ", value.dump(-1, ' ', true));
  return std::move(*parsed);
}

// Compares text, because Json's == converts between the types of numbers.
void require_yaml_round_trip(const Json& value) {
  INFO("YAML:\n", json::dump_yaml(value));
  REQUIRE(yaml_round_trip(value).dump(-1, ' ', true) == value.dump(-1, ' ', true));
}

TEST_CASE("property: a string survives YAML as a document, a value, an element and a key") {
  for_each_seed(1500, [](Random& random) {
    const std::string text = awkward_string(random);
    require_yaml_round_trip(text);
    require_yaml_round_trip({{"value", text}, {"z", Json::array({text, Json::array({text}), Json{{text, text}}})}});
  });
}

TEST_CASE("property: a number survives YAML exactly") {
  for_each_seed(1000, [](Random& random) {
    require_yaml_round_trip({awkward_integer(random), random.next(), awkward_fraction(random)});
    // A whole floating-point number may come back as an integer of the same value.
    const double whole = std::ldexp(static_cast<double>(awkward_integer(random)), static_cast<int>(random.below(10)));
    REQUIRE(yaml_round_trip(whole).get<double>() == whole);
  });
}

TEST_CASE("property: nested values survive YAML, alone and in a stream of documents") {
  for_each_seed(300, [](Random& random) {
    std::vector<Json> documents;
    std::string stream;
    for (uint64_t left = 1 + random.below(3); left > 0; --left) {
      documents.push_back(random_json_object(random, 4));
      require_yaml_round_trip(documents.back());
      stream += (stream.empty() ? "" : "---\n") + json::dump_yaml(documents.back());
    }
    CAPTURE(stream);
    const auto parsed = json::parse_yaml_stream(stream);
    REQUIRE(parsed);
    REQUIRE(Json(*parsed).dump() == Json(documents).dump());
  });
}

}  // namespace
}  // namespace skerry::test_support

#include "lib/json/extent.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::json;

TEST_CASE("extent: a text never becomes more than it was said to hold") {
  struct {
    const char* text;
    size_t values, keys, depth;
  } rows[] = {
      {"1", 1, 0, 0},
      {"[]", 1, 0, 1},
      {"{}", 1, 0, 1},
      {"[ ]", 1, 0, 1},
      {"[ {} ]", 2, 0, 2},
      {"[1,2]", 3, 0, 1},
      {R"({"a":{"b":[1,"x,{:"]}})", 5, 2, 3},
      {R"({"a\"":1,"a\"":2})", 3, 2, 1},
      {"[[],{}]", 3, 0, 2},
  };
  for (auto& r : rows) {
    CAPTURE(r.text);
    const Extent text = extent_of_text(r.text), value = extent_of(*parse_json(r.text));
    CHECK(value.values <= r.values);
    CHECK(text.values == r.values);
    CHECK(text.keys == r.keys);
    CHECK(text.depth == r.depth);
    CHECK(value.depth == r.depth);
  }
  CHECK(extent_of_text("").values == 0);
  CHECK(extent_of(Json{{"ab", "cde"}}).bytes == 5);
}

TEST_CASE("extent: bodies of too many values are refused before they are parsed") {
  std::string many = "[0";
  for (int i = 0; i < 20; ++i) many += ",{}";
  CHECK(parse_json_body(many + "]", 100));
  auto refused = parse_json_body(many + " no JSON", 20);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kRequestEntityTooLarge));
}

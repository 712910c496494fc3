#include "lib/json/value.h"

#include <doctest/doctest.h>
#include <malloc.h>

#include "lib/json/json.h"

namespace skerry::json {
namespace {

TEST_CASE("JSON value: one that is deeper than any stack is freed whole") {
  const size_t before = mallinfo2().uordblks;
  {
    Json value = std::string(100, 'x');
    for (int depth = 0; depth < 200'000; ++depth) {
      Json outer;
      if (depth % 2 == 0) outer.push_back(std::move(value));
      else outer = object_of("inner", std::move(value), "other", Json::array({1}));
      value = std::move(outer);
    }
    REQUIRE(value.contains("inner"));
  }
  CHECK(mallinfo2().uordblks < before + (100 << 10));
}

TEST_CASE("JSON value: object_of takes keys and values in turn") {
  const std::string_view name = "web";
  CHECK(dump(object_of("name", name, "port", 80, "none", nullptr, "inner", object_of())) ==
        R"({"inner":{},"name":"web","none":null,"port":80})");
}

}  // namespace
}  // namespace skerry::json

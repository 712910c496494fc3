#include "lib/json/scan.h"

#include <doctest/doctest.h>

#include <string>

#include "lib/base/random.h"
#include "lib/json/extent.h"
#include "lib/json/json.h"

using namespace skerry;
using namespace skerry::json;

TEST_CASE("scan: members and elements are found as they are written") {
  const std::string text = R"({"a":1,"b\"":{"x":[1,{"y":"}"}]},"c":"\\","d":true,"e":[]})";
  std::string found;
  for (Members m(text); m.next();) {
    found.append(m.key).append("=").append(m.value).append(";");
    CHECK(text.substr(m.begin, m.end - m.begin) == "\"" + std::string(m.key) + "\":" + std::string(m.value));
  }
  CHECK(found == R"(a=1;b\"={"x":[1,{"y":"}"}]};c="\\";d=true;e=[];)");

  found.clear();
  for (Elements e(R"([1,"a,b",{"x":[2,3]},[],null])"); e.next();) found.append(e.value).append(";");
  CHECK(found == R"(1;"a,b";{"x":[2,3]};[];null;)");
}

TEST_CASE("scan: nothing is found in what is no object, empty, or cut off") {
  const std::string whole = R"({"a":{"b":["c\\",1]},"d":"e"})";
  for (size_t n = 0; n < whole.size(); ++n) {
    const std::string_view cut = std::string_view(whole).substr(0, n);
    for (Members m(cut); m.next();) CHECK(m.end <= cut.size());
  }
  CHECK(find_value(R"({"a":{"b":1},"b":[2]})", "b") == 17);
  CHECK(find_value(R"({"a":{"b":1},"b":[2]})", "b", 5) == 10);
  for (const char* none : {"", "{}", "[]", R"({"a":1})", R"({"a":{"b":1}})", R"({"a)"})
    CHECK(find_value(none, "b") == std::string_view::npos);
  CHECK(!Members("{}").next());
  CHECK(!Members("[1]").next());
  CHECK(!Members("").next());
  CHECK(!Elements("[]").next());
  CHECK(!Elements("{}").next());
  CHECK(skip_value("12", 0) == std::string_view::npos);
  CHECK(skip_value("12,", 0) == 2);
}

TEST_CASE("scan: escapes and brackets in strings count for nothing, wherever a block of 64 bytes ends") {
  SeededRandom random(1);
  const auto tricky_text = [&] {
    std::string text(random.below(random.below(8) == 0 ? 150 : 8), ' ');
    for (char& c : text) c = std::string_view(R"(\\\\""{}[],:x)")[random.below(13)];
    return text;
  };
  for (int round = 0; round < 3000; ++round) {
    Json value;
    value[tricky_text()] = Json::array({tricky_text(), Json::object(), Json::array({tricky_text(), 7}), true});
    value[tricky_text() + "y"][tricky_text()] = tricky_text();
    const std::string text = dump(value);
    CAPTURE(text);
    REQUIRE(skip_value(text + R"(,"]":{}})", 0) == text.size());
    REQUIRE(skip_value(std::string_view(text).substr(0, text.size() - 1), 0) == std::string_view::npos);
    const Extent real = extent_of(value);
    for (const std::string& written : {text, value.dump(1)}) {
      const Extent counted = extent_of_text(written), bound = extent_at_most(written);
      REQUIRE((bound.values >= real.values && bound.keys >= real.keys && bound.depth >= real.depth));
      REQUIRE(extent_up_to(written, bound).values == bound.values);
      REQUIRE(extent_up_to(written, {.values = bound.values - 1, .depth = bound.depth}).values == real.values);
      REQUIRE(extent_up_to(written, {.values = bound.values, .depth = bound.depth - 1}).depth == real.depth);
      REQUIRE(std::tie(counted.values, counted.keys, counted.depth) == std::tie(real.values, real.keys, real.depth));
    }
  }
}

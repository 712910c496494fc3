#include "lib/json/view.h"

#include <doctest/doctest.h>

namespace skerry::json {
namespace {

TEST_CASE("JSON view: values are found behind containers, escapes and white space") {
  const Json value =
      Json::parse(R"({"a": [{"x": "]}\"\\"}, [[], {}]], "b\n": {"n": -7, "x": "\u00e9\t"}, "c": [1, 2.5e1, 3],
                                     "d": true, "e": null})");
  for (const std::string& text : {dump(value), value.dump(2), value.dump(-1, ' ', /*ensure_ascii=*/true)}) {
    const View view = View::of_text(make_bytes(text));
    CHECK(view.member("a").as<ListView<View>>().front().member("x").as<std::string>() == "]}\"\\");
    CHECK(view.member("b\n").member("x").as<std::string>() == "é\t");
    CHECK(view.member("b\n").member("n").as<int64_t>() == -7);
    CHECK(view.member("c").as<ListView<int64_t>>().contains(25));
    CHECK(view.member("d").as<bool>());
    CHECK_FALSE(view.member("e"));
    CHECK_FALSE(view.member("x"));
    Json copy;
    for (const auto& [key, member] : view.as<MapView<View>>()) copy[key] = member.to_json();
    CHECK(copy == value);
  }
}

TEST_CASE("JSON view: a value of another type reads as absent") {
  const View view =
      View::of({{"list", {1}}, {"map", {{"a", 1}}}, {"text", "1"}, {"huge", 1e30}, {"unsigned", UINT64_MAX}});
  CHECK(view.member("text").as<int64_t>() == 0);
  CHECK(view.member("huge").as<int64_t>() == 0);
  CHECK(view.member("unsigned").as<int64_t>() == 0);
  CHECK(view.member("list").as<std::string>().empty());
  CHECK_FALSE(view.member("list").member(""));
  CHECK_FALSE(view.member("map").as<ListView<int64_t>>().contains(1));
}

TEST_CASE("JSON view: truncated text has no value") {
  const std::string text = R"({"a":["b\\",{"c":1}]})";
  for (size_t size = 0; size < text.size(); ++size) CHECK_FALSE(View::of_text(make_bytes(text.substr(0, size))));
}

TEST_CASE("JSON view: a member keeps the text alive") {
  Bytes text = make_bytes(R"({"a":{"b":1}})");
  const std::weak_ptr<const std::string> observer = text;
  View member = View::of_text(std::move(text)).member("a");
  CHECK_FALSE(observer.expired());
  member = {};
  CHECK(observer.expired());
}

}  // namespace
}  // namespace skerry::json

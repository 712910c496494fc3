#include "lib/base/text_delta.h"

#include <doctest/doctest.h>

#include "lib/base/byte_search.h"
#include "lib/base/random.h"

namespace skerry {
namespace {

std::string delta_round_trip(std::string_view text, std::string_view base) {
  const auto matches = find_matches(text, base, text.size());
  REQUIRE(matches);
  const std::string delta = encode_delta(text, *matches);
  std::string again = "kept";
  append_from_delta(delta, base, again);
  CHECK(again == "kept" + std::string(text));
  return delta;
}

std::string numbered_members(int from, int to) {
  std::string text;
  for (int i = from; i < to; ++i) text += "\"member-" + std::to_string(i) + "\":\"the value of a member\",";
  return text;
}

TEST_CASE("byte search: a byte is found at every offset, inside and behind whole blocks") {
  for (size_t size = 0; size < 50; ++size)
    for (size_t at = 0; at <= size; ++at) {
      const std::string plain(size, 'a');
      std::string text = plain;
      if (at < size) text[at] = '\xe9';
      CHECK(find_byte(text.data(), text.data() + size, [](auto c) { return c < 0; }) == text.data() + at);
      CHECK(common_prefix_size(plain.data(), text.data(), size) == at);
    }
}

TEST_CASE("text delta: changed values, and members that were added or removed, cost about their own size") {
  const std::string base = "{" + numbered_members(0, 100) + R"("uid":"1111"})";
  CHECK(delta_round_trip(base, base).size() == 6);
  CHECK(delta_round_trip("{" + numbered_members(0, 100) + R"("uid":"22222222"})", base).size() < 30);
  CHECK(delta_round_trip("{" + numbered_members(0, 20) + numbered_members(60, 100) + "}", base).size() <
        base.size() / 10);
  CHECK(delta_round_trip(R"({"new":[1,2,3],)" + base.substr(1), base).size() < 50);
}

TEST_CASE("text delta: texts that differ too much, or are too large, have none") {
  const std::string base = numbered_members(0, 10);
  CHECK(!find_matches(base + std::string(101, 'x'), base, 100));
  CHECK(find_matches(base + std::string(100, 'x'), base, 100));
  const std::string largest(kLargestDeltaText, 'x');
  CHECK(delta_round_trip(largest, largest).size() == 6);
  CHECK(delta_round_trip(largest, "").size() == largest.size() + 6);
  CHECK(!find_matches(largest + "x", largest, SIZE_MAX));
}

TEST_CASE("text delta: random edits are restored") {
  SeededRandom random(7);
  const std::string base = numbered_members(0, 30);
  for (int round = 0; round < 500; ++round) {
    std::string text = base;
    for (uint64_t edits = random.below(8); edits > 0 && !text.empty(); --edits)
      text.replace(random.below(text.size()), random.below(200),
                   random.below(2) == 0 ? random.bytes(random.below(9)) : base.substr(random.below(base.size()), 40));
    delta_round_trip(text, base);
    delta_round_trip(base, text);
  }
}

}  // namespace
}  // namespace skerry

#include "node/replication/block_vote.h"

#include <doctest/doctest.h>

#include "lib/base/checksum.h"

namespace skerry::replication {
namespace {

TEST_CASE("block vote: checksums and majorities decide, and nothing else overwrites a copy") {
  using enum BlockState;
  using enum Currency;
  constexpr std::string_view kZeros("\0\0", 2);
  const struct {
    std::string name;
    std::vector<BlockVersion> versions;
    std::string_view checksum_of, chosen;
  } cases[] = {
      {"a bad primary", {{"x", kBad}, {"a", kGood}}, "a", "a"},
      {"two copies with the same damage", {{"a", kGood}, {"x", kBad}, {"x", kBad}}, "a", "a"},
      {"the same after a crash", {{"xa", kDoubtful}, {"xa", kDoubtful, kFlushed}, {"aa", kGood, kFlushed}}, "aa", "aa"},
      {"all copies with the same damage", {{"x", kBad}, {"x", kBad}}, "a", "none"},
      {"a damaged checksum", {{"a", kBad}, {"a", kGood}}, "x", "a"},
      {"the other block has no checksum, and not that of the primary", {{"x", kBad}, {"old", kUnknown}}, "a", "none"},
      {"a lost write", {{"old", kGood}, {"a", kDoubtful, kFlushed}, {"a", kUnknown, kFlushed}}, "old", "a"},
      {"two zeroed copies", {{"a", kGood}, {kZeros, kUnknown}, {kZeros, kUnknown}}, "a", "a"},
      {"a stale copy has the block", {{"x", kBad}, {"a", kGood, kStale}}, "a", "a"},
      {"a stale copy has an older block", {{"x", kBad}, {"old", kGood, kStale}}, "a", "none"},
      {"a crash has lost the checksum", {{"a", kDoubtful}, {"old", kGood, kStale}}, "old", "a"},
      {"a crash has not lost it", {{"x", kDoubtful, kEqual, true}, {"a", kGood, kStale}}, "a", "a"},
      {"a crash does not clear known damage", {{"x", kDoubtful}, {"x", kLost}}, "a", "none"},
      {"a block that was accepted without proof repairs later damage", {{"x", kBad}, {"a", kUnproven}}, "y", "a"},
      {"but not a good one", {{"x", kUnproven}, {"a", kGood, kFlushed}}, "y", "a"},
      {"an unflushed write", {{"a", kGood}, {"b", kGood, kFlushed}}, "a", "a"},
      {"two copies without checksums differ", {{"a", kUnknown}, {"b", kUnknown}}, "", "none"},
      {"an unreadable block", {{kZeros, kUnreadable}, {"a", kUnknown}}, "", "a"},
  };
  for (const auto& one : cases) {
    INFO(one.name);
    CHECK(choose_block(one.versions, crc_of(one.checksum_of)).value_or("none") == one.chosen);
  }
}

TEST_CASE("block vote: a good block that unproven ones outvote is saved") {
  using enum BlockState;
  std::vector<BlockVersion> versions{{"x", kUnproven}, {"x", kUnproven}, {"a", kGood, Currency::kFlushed}};
  REQUIRE(choose_block(versions, 0).value_or("none") == "x");
  CHECK(outvoted_block(versions, "x").value_or("none") == "a");
  versions[0].state = versions[1].state = kGood;
  CHECK(!outvoted_block(versions, "x"));
  versions[0].state = versions[1].state = kDoubtful;
  CHECK(outvoted_block(versions, "a").value_or("none") == "x");
}

}  // namespace
}  // namespace skerry::replication

#include "lib/base/small_blocks.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "lib/base/sanitized.h"
#include "lib/base/thread.h"

namespace skerry {
namespace {

// Strings of all small sizes and some larger ones, each filled with its own letter.
std::vector<std::string> strings_of_all_sizes(size_t rounds) {
  std::vector<std::string> all;
  for (size_t i = 0; i < rounds * 200; ++i) all.emplace_back(i % 200, static_cast<char>('a' + i % 26));
  return all;
}

TEST_CASE("small blocks: a thread keeps no more than its bound, and nothing once it has given them back") {
  if (kSanitized) {
    MESSAGE("skipped: a sanitizer replaces the allocator");
    return;
  }
  SmallBlocks blocks;
  strings_of_all_sizes(100);
  const size_t full = blocks.kept();
  blocks.give_back();
  const size_t after = blocks.kept();
  CHECK(full <= SmallBlocks::kMostKept);
  CHECK(full > SmallBlocks::kMostKept - SmallBlocks::kLargest);
  CHECK(after == 0);
}

TEST_CASE("small blocks: what is used again is large enough and nobody else's, whichever thread made it") {
  const SmallBlocks blocks;
  std::vector<std::string> of_another;
  Thread("maker", [&] { of_another = strings_of_all_sizes(3); }).join();
  const std::vector<std::string> expected = of_another;
  of_another.clear();
  for (int round = 0; round < 3; ++round) CHECK(strings_of_all_sizes(3) == expected);
}

TEST_CASE("small blocks: a second one on a thread leaves the first one's alone") {
  const SmallBlocks blocks;
  strings_of_all_sizes(1);
  const size_t before = blocks.kept();
  const size_t of_second = SmallBlocks().kept();
  const size_t after = blocks.kept();
  CHECK(of_second == 0);
  CHECK(after == before);
}

}  // namespace
}  // namespace skerry

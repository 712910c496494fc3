#include "ops/replace/chunks.h"

#include <doctest/doctest.h>

#include "lib/base/testing/chunking_sample.h"

namespace skerry::estate {
namespace {

std::string sample_chunk_sizes(Chunker::Size size, size_t sample_bytes) {
  std::string sizes;
  Chunker chunker("secret", size, [&](std::string_view chunk) {
    sizes += std::to_string(chunk.size()) + " ";
    return Status();
  });
  REQUIRE(chunker.add(test_support::chunking_sample(sample_bytes)));
  REQUIRE(chunker.finish());
  return sizes;
}

TEST_CASE("node backup: chunk boundaries are those of release 31cf7654") {
  CHECK(sample_chunk_sizes(Chunker::Size::kSmall, 256 << 10) == "32583 16208 65536 14074 65536 65536 2671 ");
  CHECK(sample_chunk_sizes(Chunker::Size::kLarge, 4 << 20) ==
        "214312 179571 831803 129601 83684 340162 162007 94239 1048576 1048576 61773 ");
}

}  // namespace
}  // namespace skerry::estate

#include "lib/base/content_chunker.h"

#include <doctest/doctest.h>

namespace skerry {
namespace {

// The hash matches at every '.' and nowhere else.
ContentChunker::Parameters chunking_at_dots(ContentChunker::Match match) {
  ContentChunker::Parameters parameters{.min_bytes = 2, .max_bytes = 6, .zero_bits = 1, .match = match};
  parameters.gear.fill(uint64_t{1} << 63);
  parameters.gear['.'] = 0;
  return parameters;
}

TEST_CASE("content chunker: boundaries obey the size limits, however the stream is divided") {
  const std::string_view text = "a.b.cdefghijk.l";
  for (const auto match : {ContentChunker::Match::kEndsChunk, ContentChunker::Match::kStartsChunk}) {
    for (size_t step = 1; step <= text.size(); ++step) {
      std::string chunks;
      ContentChunker chunker(chunking_at_dots(match), [&](std::string_view chunk) {
        chunks.append(chunk).append("|");
        return Status();
      });
      for (size_t at = 0; at < text.size(); at += step) REQUIRE(chunker.add(text.substr(at, step)));
      REQUIRE(chunker.finish());
      CHECK(chunks == (match == ContentChunker::Match::kEndsChunk ? "a.b.|cdefgh|ijk.|l|" : "a.b|.cdefg|hijk|.l|"));
    }
  }
}

TEST_CASE("content chunker: an empty stream has no chunk, and the receiver's error is returned") {
  ContentChunker chunker(chunking_at_dots(ContentChunker::Match::kEndsChunk),
                         [](std::string_view) -> Status { return Error(Reason::kInvalid, "full"); });
  CHECK(chunker.finish());
  CHECK(chunker.add("abc.").error().message == "full");
}

}  // namespace
}  // namespace skerry

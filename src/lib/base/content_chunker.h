// ContentChunker: content-defined chunking with a gear hash. A boundary depends on the 64 bytes before it rather than
// on its offset, so an edit changes only the chunks around it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry {

class ContentChunker {
 public:
  // Which side of a boundary gets the byte at which the hash matched.
  enum class Match { kEndsChunk, kStartsChunk };
  // These belong to the caller's format: after any change, no stored chunk is reused.
  struct Parameters {
    size_t min_bytes = 0;  // Positive. Hashing starts after this many bytes; only the last chunk may be shorter.
    size_t max_bytes = 0;
    int zero_bits = 0;  // A hash matches if this many top bits are 0. Chunks average about min_bytes + 2^zero_bits.
    Match match = Match::kEndsChunk;
    std::array<uint64_t, 256> gear{};  // What each byte value adds to the hash.
  };
  // Receives each chunk, which is never empty. add() and finish() return its error.
  using Take = std::function<Status(std::string_view chunk)>;

  ContentChunker(const Parameters& parameters, Take take);

  // Boundaries do not depend on how the stream is divided among calls.
  Status add(std::string_view bytes);
  // Emits the last chunk. Another stream may follow.
  Status finish();

 private:
  const Parameters parameters_;
  const Take take_;
  std::string chunk_;
  uint64_t hash_ = 0;
};

}  // namespace skerry

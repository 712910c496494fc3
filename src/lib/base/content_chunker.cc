#include "lib/base/content_chunker.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace skerry {

ContentChunker::ContentChunker(const Parameters& parameters, Take take)
    : parameters_(parameters), take_(std::move(take)) {
  assert(parameters.min_bytes > 0 && parameters.min_bytes <= parameters.max_bytes);
  assert(parameters.zero_bits > 0 && parameters.zero_bits < 64);
}

Status ContentChunker::add(std::string_view bytes) {
  const uint64_t* const gear = parameters_.gear.data();
  const uint64_t threshold = uint64_t{1} << (64 - parameters_.zero_bits);
  while (!bytes.empty()) {
    const char* const data = bytes.data();
    const size_t end = std::min(bytes.size(), parameters_.max_bytes - chunk_.size());
    size_t at = std::min(end, parameters_.min_bytes - std::min(parameters_.min_bytes, chunk_.size()));
    uint64_t hash = hash_;
    for (; at < end; ++at) {
      hash = (hash << 1) + gear[static_cast<unsigned char>(data[at])];
      if (hash < threshold) break;
    }
    hash_ = hash;
    const bool matched = at < end;
    if (matched && parameters_.match == Match::kEndsChunk) ++at;
    chunk_.append(data, at);
    bytes.remove_prefix(at);
    if (matched || chunk_.size() == parameters_.max_bytes) TRY(finish());
  }
  return {};
}

Status ContentChunker::finish() {
  if (!chunk_.empty()) TRY(take_(chunk_));
  chunk_.clear();
  hash_ = 0;
  return {};
}

}  // namespace skerry

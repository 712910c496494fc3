// A zlib stream with a preset dictionary, written from matches that the caller has found.
//
// It uses the fixed Huffman codes, so it builds no tables and keeps no state. Inflater reads the result.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/text_delta.h"

namespace skerry::archive {

// The dictionary and the text together must fit into it.
inline constexpr size_t kDeflateWindowBytes = 32 << 10;

// What a stream states of its dictionary.
struct DictionaryId {
  explicit DictionaryId(std::string_view dictionary);
  size_t size;
  uint32_t checksum;
};

std::string deflate_matches(std::string_view text, std::span<const TextMatch> matches, const DictionaryId& dictionary);

}  // namespace skerry::archive

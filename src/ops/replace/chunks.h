// Chunks: a stream cut where its content says so, so that what has not changed is cut as before; their names and seals.
// Pure. Names and cuts depend on the holder's secret: a keeper cannot tell whether a chunk is one that it knows.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/content_chunker.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::estate {

inline constexpr size_t kIdLetters = 22;
inline constexpr size_t kLargestChunk = 1 << 20, kLargestSealed = kLargestChunk + 64;
// Their list has to fit into one request. They are some 40 GB.
inline constexpr size_t kMostChunks = 130'000;

// Lists of ids are the ids one after the other.
std::vector<std::string> ids_in(std::string_view list);
bool is_chunk_id(std::string_view id);  // fit to be a file's name

std::string chunk_id(const std::string& secret, std::string_view plain);
Result<std::string> seal_chunk(const std::string& secret, const std::string& id, std::string_view plain, Random&);
Result<std::string> open_chunk(const std::string& secret, const std::string& id, std::string_view sealed);

// A pack (packed_volume.h) is encrypted already, and is named by its hash.
std::string pack_id(std::string_view pack);
// Returns a pack as it is, and the plain text of a chunk. Fails if the object is damaged.
Result<std::string> open_object(const std::string& secret, const std::string& id, std::string_view stored);

// Derives the gear table from `secret`.
class Chunker : public ContentChunker {
 public:
  enum class Size { kSmall = 14, kLarge = 18 };  // some 20 kB, some 320 kB
  Chunker(const std::string& secret, Size size, Take take);
};

}  // namespace skerry::estate

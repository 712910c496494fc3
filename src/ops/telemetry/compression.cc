#include "ops/telemetry/compression.h"

#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <vector>

#include "kube/api/wire.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kSnappyWindow = 0xffff, kShortestCopy = 4, kLongestCopy = 64;
constexpr unsigned kHashBits = 13;

void put_literal(std::string& out, std::string_view bytes) {
  if (bytes.empty()) return;
  const size_t length = bytes.size() - 1;
  if (length < 60) {
    out += static_cast<char>(length << 2U);
  } else {
    out += static_cast<char>(63U << 2U);  // The length follows in four bytes.
    for (unsigned shift = 0; shift < 32; shift += 8) out += static_cast<char>(length >> shift);
  }
  out += bytes;
}

void put_copy(std::string& out, size_t distance, size_t length) {
  out += static_cast<char>((length - 1) << 2U | 2U);
  out += static_cast<char>(distance);
  out += static_cast<char>(distance >> 8U);
}

}  // namespace

std::string zstd_compress(std::string_view plain) {
  std::string frame(ZSTD_compressBound(plain.size()), '\0');
  const size_t size = ZSTD_compress(frame.data(), frame.size(), plain.data(), plain.size(), 1);
  if (ZSTD_isError(size) != 0) throw std::bad_alloc();
  frame.resize(size);
  frame.shrink_to_fit();
  return frame;
}

Result<std::string> zstd_decompress(std::string_view frames, size_t most) {
  const Error damaged(Reason::kBadRequest, "the compressed data is damaged or too large");
  size_t size = 0;
  for (std::string_view rest = frames; !rest.empty();) {
    const size_t frame = ZSTD_findFrameCompressedSize(rest.data(), rest.size());
    const uint64_t content = ZSTD_getFrameContentSize(rest.data(), rest.size());
    if (ZSTD_isError(frame) != 0 || content > most - size) return damaged;
    size += static_cast<size_t>(content);
    rest.remove_prefix(frame);
  }
  std::string plain(size, '\0');
  if (ZSTD_decompress(plain.data(), size, frames.data(), frames.size()) != size) return damaged;
  return plain;
}

std::string snappy_compress(std::string_view plain) {
  std::string out;
  api::wire::put_varint(out, plain.size());
  std::vector<size_t> last_seen(size_t{1} << kHashBits);
  size_t written = 0;
  for (size_t at = 0; at + kShortestCopy <= plain.size();) {
    uint32_t word = 0;
    std::memcpy(&word, &plain[at], sizeof word);
    const size_t earlier = std::exchange(last_seen[word * 2654435761U >> (32 - kHashBits)], at);
    const size_t most = earlier < at && at - earlier <= kSnappyWindow ? std::min(kLongestCopy, plain.size() - at) : 0;
    size_t length = 0;
    while (length < most && plain[earlier + length] == plain[at + length]) ++length;
    if (length < kShortestCopy) {
      ++at;
      continue;
    }
    put_literal(out, plain.substr(written, at - written));
    put_copy(out, at - earlier, length);
    written = at += length;
  }
  put_literal(out, plain.substr(written));
  return out;
}

}  // namespace skerry::telemetry

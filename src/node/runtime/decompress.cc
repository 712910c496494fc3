#include "node/runtime/decompress.h"

#include <memory>

#include "node/runtime/byte_reader.h"

namespace skerry::runtime {

Result<ByteSource> decompress_bzip2_or_lz4(ByteSource source) {
  constexpr size_t kMagicSize = 4;
  const auto reader = std::make_shared<ByteReader>(std::move(source));
  std::string magic;
  while (magic.size() < kMagicSize && !reader->at_end()) magic += reader->some(kMagicSize - magic.size());
  TRY(reader->status());
  ByteSource whole = [reader, magic, is_first = true]() mutable -> Result<std::string_view> {
    const std::string_view bytes = std::exchange(is_first, false) ? std::string_view(magic) : reader->some();
    TRY(reader->status());
    return bytes;
  };
  if (magic.starts_with("BZh")) return decompress_bzip2(std::move(whole));
  if (magic == "\x04\x22\x4d\x18") return decompress_lz4(std::move(whole));
  return whole;
}

}  // namespace skerry::runtime

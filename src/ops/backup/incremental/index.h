// The documents that describe an incremental backup in a bucket (store.h). Pure.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/archive/stream.h"

namespace skerry::backup {

// An index begins with this, which no tar does.
inline constexpr std::string_view kIndexMark = "skerry:chunk-index:1\n";
inline constexpr size_t kMostChunks = 8 << 20, kMostPacks = 100'000, kLargestPack = 5 << 20, kPackKeyBytes = 32;

// The chunks whose concatenation is the backup's tar, and where they are. It is stored encrypted.
//
//   the mark; the numbers of packs and of chunks; each pack as its size, key, name length and name; each chunk as its
//   ID, pack, offset and size. Numbers have four bytes and are big-endian.
struct ChunkIndex {
  struct Pack {
    std::string name;  // "<backup>.<number>.pack"
    std::string key;   // Of AES-GCM, for its chunks.
    uint32_t bytes = 0;
    bool operator==(const Pack&) const = default;
  };
  using Id = std::array<char, 20>;  // The start of the SHA-256 of the chunk's plain text.
  struct Chunk {
    Id id{};
    uint32_t pack = 0, offset = 0, bytes = 0;
    uint32_t plain_bytes = 0;  // 0 if it is unknown. It is not in the index, whose format earlier releases read.
    bool operator==(const Chunk& other) const {
      return id == other.id && pack == other.pack && offset == other.offset && bytes == other.bytes;
    }
  };
  std::vector<Pack> packs;
  std::vector<Chunk> chunks;

  bool operator==(const ChunkIndex&) const = default;
  // The index outlives the source.
  archive::Source encoded() const;
  // `rest` is what follows the mark. It is read to its end. Every chunk of the result lies inside its pack.
  static Result<ChunkIndex> decode(archive::Portions& rest);
  // The plain_bytes of all chunks, as numbers like those above. After an error, none is known.
  std::string encoded_sizes() const;
  Status decode_sizes(archive::Source sizes);
};

// The packs of other backups that a backup needs. It is stored as plain text, so that pruning needs no passphrase.
//
//   a line with the sequence number and the time, a line for each pack, and a line with the SHA-256 of all those
struct PackReferences {
  int64_t sequence = 0;  // It is greater than that of the backups before it.
  int64_t begun_s = 0;   // Since 1970.
  std::set<std::string> packs;

  bool operator==(const PackReferences&) const = default;
  std::string encoded() const;
  static Result<PackReferences> decode(std::string_view text);
};

}  // namespace skerry::backup

// BlockChecksums: reads and writes a copy's data together with a CRC-32 for each block (README.md).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/replication/disk.h"

namespace skerry::replication {

// Blocks are verified against other copies in aligned chunks of this size.
inline constexpr uint64_t kChunkBytes = kExtentBytes / 64;
constexpr uint64_t chunk_start(uint64_t offset) { return offset - offset % kChunkBytes; }

// The numbers are part of the wire format.
enum class BlockState : uint8_t {
  kGood = 0,
  kUnknown = 1,   // It has no checksum: it is a hole, or an earlier version wrote it.
  kDoubtful = 2,  // Its checksum is wrong, but a crash may have come between the two writes.
  kBad = 3,
  kLost = 4,  // It was copied from a block that was known to be bad.
  kUnreadable = 5,
  kUnproven = 6,  // It was doubtful, and was accepted without another copy that was in sync.
};
constexpr bool matches_checksum(BlockState state) {
  return state == BlockState::kGood || state == BlockState::kUnproven;
}
constexpr bool is_readable(BlockState state) { return state < BlockState::kDoubtful || state == BlockState::kUnproven; }
constexpr bool is_damaged(BlockState state) { return state != BlockState::kDoubtful && !is_readable(state); }

struct Blocks {
  uint64_t offset = 0;
  std::string data{};
  std::vector<uint32_t> checksums{};  // As stored.
  std::vector<BlockState> states{};

  size_t count() const { return states.size(); }
  std::string_view block(size_t index) const { return std::string_view(data).substr(index * kBlockBytes, kBlockBytes); }
};

bool is_all_zeros(std::string_view bytes);
// Whether a readable block with this stored checksum has these bytes.
bool is_checksum_of(uint32_t stored, std::string_view bytes);

class BlockChecksums {
 public:
  explicit BlockChecksums(Disk& disk) : disk_(disk) {}

  // After a crash or a disk error: the checksums of the extents that were written in `since` or later may be outdated.
  void doubt(const std::vector<Era>& stamps, Era since, uint64_t size);
  bool is_in_doubt(size_t extent) const { return extent < doubted_.size() && doubted_[extent] != 0; }
  bool has_doubts() const { return doubted_extents_ > 0; }

  // Reads the whole blocks that the range touches.
  Result<Blocks> read(uint64_t offset, uint64_t length);
  // Like read(), but one block at a time. A block that the medium cannot deliver is damaged, and holds zeros.
  Result<Blocks> read_around_errors(uint64_t offset, uint64_t length);
  // A write to a part of a damaged block leaves it damaged.
  Status write(uint64_t offset, std::string_view bytes);
  Status zero(uint64_t offset, uint64_t length);
  // Writes one block as kLost or kUnproven.
  Status write_marked(uint64_t offset, std::string_view block, BlockState state);
  // Declares the blocks of a chunk whose bits are set to be good. They must not have been written since they were read.
  // Those that are also in `unproven` become kUnproven instead, which only a write ends.
  Status confirm(const Blocks& chunk, uint32_t blocks, uint32_t unproven);

 private:
  bool is_doubted(uint64_t offset) const;
  Status check(Blocks& blocks);
  Status write_part(uint64_t offset, std::string_view bytes);

  Disk& disk_;
  std::vector<uint64_t> doubted_;  // For each extent, a bit for each chunk.
  size_t doubted_extents_ = 0;
};

}  // namespace skerry::replication

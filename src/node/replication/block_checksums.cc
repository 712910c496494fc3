#include "node/replication/block_checksums.h"

#include <algorithm>
#include <cstring>

#include "lib/base/checksum.h"

namespace skerry::replication {
namespace {

// Such a block has its checksum XOR the mark, which therefore cannot outlive the block's content.
constexpr uint32_t kLostMark = 0x4c4f5354, kUnprovenMark = 0x554e5052;

uint64_t chunk_bit(uint64_t offset) { return uint64_t{1} << (offset % kExtentBytes / kChunkBytes); }

// The length of the range's start that lies in a block which the range does not cover.
uint64_t partial_length(uint64_t offset, uint64_t length) {
  const uint64_t rest = kBlockBytes - offset % kBlockBytes;
  return rest == kBlockBytes && length >= kBlockBytes ? 0 : std::min(rest, length);
}

Blocks blank_blocks(uint64_t offset, uint64_t length) {
  const auto count = static_cast<size_t>((offset % kBlockBytes + length + kBlockBytes - 1) / kBlockBytes);
  return {offset - offset % kBlockBytes, std::string(count * kBlockBytes, '\0'), std::vector<uint32_t>(count),
          std::vector(count, BlockState::kUnknown)};
}

}  // namespace

bool is_all_zeros(std::string_view bytes) {
  return bytes.empty() || (bytes[0] == 0 && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

bool is_checksum_of(uint32_t stored, std::string_view bytes) {
  const uint32_t difference = stored ^ crc_of(bytes);
  return stored != 0 && (difference == 0 || difference == kUnprovenMark);
}

void BlockChecksums::doubt(const std::vector<Era>& stamps, Era since, uint64_t size) {
  doubted_.resize(stamps.size());
  for (size_t extent = 0; extent < stamps.size(); ++extent) {
    if (stamps[extent] < std::max<Era>(since, 1)) continue;
    if (doubted_[extent] == 0) ++doubted_extents_;
    const uint64_t last = chunk_bit(std::min(size, (extent + 1) * kExtentBytes) - 1);
    doubted_[extent] = last | (last - 1);
  }
}

bool BlockChecksums::is_doubted(uint64_t offset) const {
  return is_in_doubt(offset / kExtentBytes) && (doubted_[offset / kExtentBytes] & chunk_bit(offset)) != 0;
}

Status BlockChecksums::check(Blocks& blocks) {
  TRY(disk_.read_checksums(blocks.offset / kBlockBytes, blocks.checksums));
  for (size_t i = 0; i < blocks.count(); ++i) {
    if (blocks.checksums[i] == 0) continue;
    const uint32_t difference = blocks.checksums[i] ^ crc_of(blocks.block(i));
    const uint64_t at = blocks.offset + i * kBlockBytes;
    if (difference == 0) blocks.states[i] = BlockState::kGood;
    else if (difference == kLostMark) blocks.states[i] = BlockState::kLost;
    else if (difference == kUnprovenMark) blocks.states[i] = BlockState::kUnproven;
    else blocks.states[i] = is_doubted(at) ? BlockState::kDoubtful : BlockState::kBad;
  }
  return {};
}

Result<Blocks> BlockChecksums::read(uint64_t offset, uint64_t length) {
  Blocks blocks = blank_blocks(offset, length);
  TRY(disk_.read(blocks.offset, blocks.data));
  TRY(check(blocks));
  return blocks;
}

Result<Blocks> BlockChecksums::read_around_errors(uint64_t offset, uint64_t length) {
  Blocks blocks = blank_blocks(offset, length);
  std::vector<size_t> unreadable;
  for (size_t i = 0; i < blocks.count(); ++i) {
    const std::span<char> block = std::span(blocks.data).subspan(i * kBlockBytes, kBlockBytes);
    const Status read = disk_.read(blocks.offset + i * kBlockBytes, block);
    if (read) continue;
    if (!read.error().is(Reason::kInvalid)) return read.error();
    std::ranges::fill(block, '\0');
    unreadable.push_back(i);
  }
  TRY(check(blocks));
  // With kBad, the checksum can identify the right content on a stale copy.
  for (const size_t i : unreadable)
    blocks.states[i] = blocks.checksums[i] == 0 || is_doubted(blocks.offset + i * kBlockBytes) ? BlockState::kUnreadable
                                                                                               : BlockState::kBad;
  return blocks;
}

Status BlockChecksums::write_part(uint64_t offset, std::string_view bytes) {
  Blocks block = TRY(read(offset, bytes.size()));
  const uint32_t difference = block.checksums[0] == 0 ? 0 : block.checksums[0] ^ crc_of(block.data);
  block.checksums[0] = crc_of(block.data.replace(offset % kBlockBytes, bytes.size(), bytes)) ^ difference;
  TRY(disk_.write(offset, bytes));
  return disk_.write_checksums(offset / kBlockBytes, block.checksums);
}

Status BlockChecksums::write(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    size_t length = partial_length(offset, bytes.size());
    if (length > 0) {
      TRY(write_part(offset, bytes.substr(0, length)));
    } else {
      std::vector<uint32_t> checksums;
      for (; length + kBlockBytes <= bytes.size(); length += kBlockBytes)
        checksums.push_back(crc_of(bytes.substr(length, kBlockBytes)));
      TRY(disk_.write(offset, bytes.substr(0, length)));
      TRY(disk_.write_checksums(offset / kBlockBytes, checksums));
    }
    offset += length;
    bytes.remove_prefix(length);
  }
  return {};
}

Status BlockChecksums::zero(uint64_t offset, uint64_t length) {
  for (const uint64_t end = offset + length; offset < end; offset += length) {
    length = partial_length(offset, end - offset);
    if (length > 0) {
      TRY(write_part(offset, std::string(length, '\0')));
      continue;
    }
    length = std::min(end - offset, kExtentBytes) / kBlockBytes * kBlockBytes;
    TRY(disk_.zero(offset, length));
    TRY(disk_.write_checksums(offset / kBlockBytes, std::vector<uint32_t>(length / kBlockBytes)));
  }
  return {};
}

Status BlockChecksums::write_marked(uint64_t offset, std::string_view block, BlockState state) {
  const uint32_t mark = crc_of(block) ^ (state == BlockState::kLost ? kLostMark : kUnprovenMark);
  TRY(disk_.write_checksums(offset / kBlockBytes, {&mark, 1}));
  return disk_.write(offset, block);
}

Status BlockChecksums::confirm(const Blocks& chunk, uint32_t blocks, uint32_t unproven) {
  bool is_settled = true;
  for (size_t i = 0; i < chunk.count(); ++i) {
    const BlockState state = chunk.states[i];
    if ((blocks >> i & 1) == 0) {
      is_settled = is_settled && state != BlockState::kDoubtful && state != BlockState::kUnreadable;
    } else if (!matches_checksum(state) && (state != BlockState::kUnknown || !is_all_zeros(chunk.block(i)))) {
      const uint32_t fresh = crc_of(chunk.block(i)) ^ ((unproven >> i & 1) != 0 ? kUnprovenMark : 0);
      TRY(disk_.write_checksums(chunk.offset / kBlockBytes + i, {&fresh, 1}));
    }
  }
  const size_t extent = chunk.offset / kExtentBytes;
  if (!is_settled || !is_in_doubt(extent)) return {};
  doubted_[extent] &= ~chunk_bit(chunk.offset);
  if (doubted_[extent] == 0) --doubted_extents_;
  return {};
}

}  // namespace skerry::replication

#include "ops/disk_import/qcow2_check.h"

#include <algorithm>
#include <bit>

namespace skerry::disk_import {
namespace {

// The offsets of the header's fields.
constexpr size_t kVersionAt = 4, kClusterBitsAt = 20, kSizeAt = 24, kL1EntriesAt = 36, kL1TableAt = 40,
                 kRefcountTableAt = 48, kRefcountClustersAt = 56, kSnapshotsAt = 60, kSnapshotTableAt = 64,
                 kIncompatibleAt = 72, kHeaderBytes = 80;
constexpr uint64_t kCorruptFlag = 1 << 1, kExtendedL2Flag = 1 << 4;
constexpr uint64_t kOffsetMask = 0x00ff'ffff'ffff'fe00, kCompressedFlag = uint64_t{1} << 62, kZeroFlag = 1;
constexpr uint64_t kLargestTable = 32 << 20;  // QEMU has the same limit.

uint64_t big_endian(std::string_view bytes, size_t offset, size_t size = 8) {
  uint64_t value = 0;
  for (const char byte : bytes.substr(offset, size)) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

Error corrupt_qcow2(const std::string& why) {
  return {Reason::kInvalid, "the qcow2 image is corrupt: " + why + ". Run qemu-img check on it"};
}

class Qcow2Check {
 public:
  Qcow2Check(const ReadAt& read, uint64_t file_size) : read_(read), file_size_(file_size) {}

  Status run() {
    const std::string header = TRY(read_table(0, kHeaderBytes));
    const uint64_t flags = big_endian(header, kVersionAt, 4) >= 3 ? big_endian(header, kIncompatibleAt) : 0;
    if ((flags & kCorruptFlag) != 0) return corrupt_qcow2("QEMU has marked it so");
    bits_ = big_endian(header, kClusterBitsAt, 4);
    if (bits_ < 9 || bits_ > 21) return corrupt_qcow2("its cluster size is invalid");
    cluster_ = uint64_t{1} << bits_;
    entry_size_ = (flags & kExtendedL2Flag) != 0 ? 16 : 8;
    virtual_size_ = big_endian(header, kSizeAt);
    if (big_endian(header, kSnapshotsAt, 4) > 0) TRY(require(big_endian(header, kSnapshotTableAt), 1));

    const std::string refcounts =
        TRY(read_table(big_endian(header, kRefcountTableAt), big_endian(header, kRefcountClustersAt, 4) * cluster_));
    for (size_t at = 0; at < refcounts.size(); at += 8)
      if (const uint64_t block = big_endian(refcounts, at) & kOffsetMask) TRY(require(block, cluster_));

    const std::string l1 = TRY(read_table(big_endian(header, kL1TableAt), big_endian(header, kL1EntriesAt, 4) * 8));
    for (size_t at = 0; at < l1.size(); at += 8)
      if (const uint64_t l2 = big_endian(l1, at) & kOffsetMask)
        TRY(check_l2(l2, at / 8 * (cluster_ / entry_size_) * cluster_));
    return {};
  }

 private:
  Status require(uint64_t offset, uint64_t size) const {
    if (offset <= file_size_ && size <= file_size_ - offset) return {};
    return Error(Reason::kInvalid, "the qcow2 image is truncated: it has " + std::to_string(file_size_) +
                                       " bytes, but needs data at offset " + std::to_string(offset) +
                                       ". Copy it again");
  }

  // Tables do not overlap, so the file's size limits the work.
  Result<std::string> read_table(uint64_t offset, uint64_t size) {
    if (size > kLargestTable) return corrupt_qcow2("a table is too large");
    TRY(require(offset, size));
    table_bytes_ += size;
    if (table_bytes_ > file_size_) return corrupt_qcow2("its tables overlap");
    return read_(offset, size);
  }

  Status check_l2(uint64_t offset, uint64_t guest_offset) {
    const std::string table = TRY(read_table(offset, cluster_));
    for (size_t at = 0; at < table.size() && guest_offset < virtual_size_;
         at += entry_size_, guest_offset += cluster_) {
      const uint64_t entry = big_endian(table, at);
      if ((entry & kCompressedFlag) != 0) {
        TRY(check_compressed(entry));
        continue;
      }
      // An extended entry has a bitmap of its 32 subclusters that are allocated.
      const uint64_t stored = entry_size_ == 16 ? std::bit_width(big_endian(table, at + 12, 4)) * (cluster_ / 32)
                              : (entry & kZeroFlag) != 0 ? 0
                                                         : cluster_;
      if (stored > 0 && (entry & kOffsetMask) != 0)
        TRY(require(entry & kOffsetMask, std::min(stored, virtual_size_ - guest_offset)));
    }
    return {};
  }

  Status check_compressed(uint64_t entry) const {
    const uint64_t count_bits = bits_ - 8, offset_bits = 62 - count_bits;
    const uint64_t start = entry & ((uint64_t{1} << offset_bits) - 1);
    const uint64_t further_sectors = entry >> offset_bits & ((uint64_t{1} << count_bits) - 1);
    return require(std::max(start, (start / 512 + further_sectors) * 512), 1);
  }

  const ReadAt& read_;
  const uint64_t file_size_;
  uint64_t bits_ = 0, cluster_ = 0, entry_size_ = 0, virtual_size_ = 0, table_bytes_ = 0;
};

}  // namespace

Status check_qcow2_is_complete(const ReadAt& read, uint64_t file_size) { return Qcow2Check(read, file_size).run(); }

}  // namespace skerry::disk_import

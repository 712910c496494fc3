// LocalCopy: this node's copy of a volume, with the change tracking that lets it catch up or help another to.
//
// An extent's stamp is durable before the first write of an era reaches the extent. After the first error of the disk,
// every operation fails until recover() has succeeded, so nothing is written on top of a write that may be missing.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/replication/disk.h"

namespace skerry::replication {

// Copies are compared in blocks of this size, by the first bytes of their SHA-256.
inline constexpr size_t kBlockBytes = 4096, kHashBytes = 16;
// All zeros for a block of zeros.
std::string hash_block(std::string_view block);

class LocalCopy {
 public:
  LocalCopy(Disk& disk, StoredCopy stored);

  const CopyState& state() const { return state_; }
  const std::vector<Era>& stamps() const { return stamps_; }
  // The disk's error, or empty.
  const std::string& failure() const { return failure_; }
  bool contains(uint64_t offset, uint64_t length) const {
    return offset <= state_.size && length <= state_.size - offset;
  }

  // The new state applies even if it cannot be saved, as the copy then does nothing but report its failure.
  Status update(CopyState state);
  // Never shrinks it.
  Status grow(uint64_t size);
  Status recover();

  // The ranges must lie within the volume.
  Status read(uint64_t offset, std::span<char> out);
  // Raises the stamps of a range. They become durable before the next write or update.
  void stamp(uint64_t offset, uint64_t length, Era era);
  Status save_stamps();
  Status write(uint64_t offset, std::string_view bytes, Era era);
  Status zero(uint64_t offset, uint64_t length, Era era);
  Status sync();

 private:
  Status check_usable() const;
  Status note(Status outcome);

  Disk& disk_;
  CopyState state_;
  std::vector<Era> stamps_;
  size_t unsaved_from_ = SIZE_MAX, unsaved_to_ = 0;  // The range of stamps that is not durable.
  uint64_t unsynced_bytes_ = 0;
  std::string failure_;
};

}  // namespace skerry::replication

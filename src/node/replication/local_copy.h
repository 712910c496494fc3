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

#include "lib/base/clock.h"
#include "node/replication/block_checksums.h"
#include "node/replication/sync_budget.h"

namespace skerry::replication {

// Blocks are compared by the first bytes of their SHA-256.
inline constexpr size_t kHashBytes = 16;
// All zeros for a block of zeros, and all ones for a damaged block.
std::string hash_block(const Blocks& blocks, size_t index);

class LocalCopy {
 public:
  LocalCopy(Disk& disk, StoredCopy stored);

  const CopyState& state() const { return state_; }
  const std::vector<Era>& stamps() const { return stamps_; }
  bool is_blank() const;
  // The disk's error, or empty.
  const std::string& failure() const { return failure_; }
  bool contains(uint64_t offset, uint64_t length) const {
    return offset <= state_.size && length <= state_.size - offset;
  }

  // The new state applies even if it cannot be saved, as the copy then does nothing but report its failure.
  Status update(CopyState state);
  // An update by History::apply_step().
  Status apply_step(std::string_view step);
  // Never shrinks it.
  Status grow(uint64_t size);
  Status recover();

  // What an unreadable sector fails. A disk that cannot be written either always fails the copy.
  enum class BadSector { kFailsBlock, kFailsCopy };
  // The ranges must lie within the volume.
  Result<Blocks> read(uint64_t offset, uint64_t length, BadSector bad_sector = BadSector::kFailsBlock);
  // Raises the stamps of a range. They become durable before the next write or update.
  void stamp(uint64_t offset, uint64_t length, Era era);
  Status save_stamps();
  Status write(uint64_t offset, std::string_view bytes, Era era);
  Status zero(uint64_t offset, uint64_t length, Era era);
  Status sync();
  // Call it several times a second.
  void tick(MonoTime now);

  // Reads from the medium. An error only makes blocks count as damaged, as writing them again may cure it.
  Blocks inspect_chunk(uint64_t offset);
  // See BlockChecksums.
  Status confirm(const Blocks& chunk, uint32_t blocks, uint32_t unproven = 0);
  Status write_marked(uint64_t offset, std::string_view block, BlockState state, Era era);
  // See Disk.
  Status keep_block(uint64_t offset, std::string_view block) { return note(disk_.keep_block(offset, block)); }
  // Records that the volume has a block without a good copy, in case this copy becomes the primary.
  Status note_damage();
  void count_repairs(uint64_t blocks) { unsaved_repairs_ += blocks; }  // The next update saves it.
  bool has_doubts() const { return checksums_.has_doubts(); }
  // After a start or a disk error, until as much has been inspected as the copy held, and no checksum is in doubt.
  bool needs_scrub() const { return uninspected_bytes_ > 0 || checksums_.has_doubts(); }

 private:
  Status check_usable() const;
  Status note(Status outcome);
  Status note_unproven_block();
  void distrust_disk();
  Status begin_change(uint64_t offset, uint64_t length, Era era);
  Status sync_checksums_if_allowed();
  Status raise_checksum_era(CopyState& state);

  Disk& disk_;
  BlockChecksums checksums_{disk_};
  CopyState state_;
  std::vector<Era> stamps_;
  size_t unsaved_from_ = SIZE_MAX, unsaved_to_ = 0;  // The range of stamps that is not durable.
  uint64_t unsynced_bytes_ = 0, unsaved_repairs_ = 0, uninspected_bytes_ = 0;
  std::string failure_;
  bool has_unsynced_checksums_ = false;
  SyncBudget checksum_budget_;
};

}  // namespace skerry::replication

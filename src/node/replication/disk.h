// What one copy of a volume keeps on its node's disk.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/replication.h"
#include "lib/base/result.h"
#include "node/replication/checkpoint_log.h"
#include "node/replication/history.h"

namespace skerry::replication {

// The unit of change tracking. It is part of the disk and wire formats.
inline constexpr uint64_t kExtentBytes = 8 << 20;
constexpr size_t extents_in(uint64_t bytes) { return static_cast<size_t>((bytes + kExtentBytes - 1) / kExtentBytes); }

// The unit of checksums and of comparisons.
inline constexpr size_t kBlockBytes = 4096;

struct ScrubState {
  uint64_t offset = 0;       // Where it continues.
  int64_t completed_at = 0;  // Unix time.
  uint64_t repaired_blocks = 0, damaged_blocks = 0;
  std::string request{};  // The last value of the annotation that starts one.

  bool operator==(const ScrubState&) const = default;
};

struct CopyState {
  api::replication::Record record{};  // The newest that this copy has seen.
  // Nodes that this copy may have proposed to add to `record` as in sync. Flushes wait for them as if it had.
  std::set<std::string> proposed{};
  uint64_t term = 0;         // The highest that it has seen.
  uint64_t served_term = 0;  // The last in which it was attached.
  uint64_t lineage = 0;
  Era checkpoint = 0;  // The last that it has made or received, even if `checkpoints` has been truncated since.
  uint64_t size = 0;

  // Earlier versions drop the following when they save the state, so the defaults claim nothing.
  CheckpointLog checkpoints{};
  History history{};
  bool is_history_shared = false;  // All copies that could become the primary keep the history too.
  Era checksum_era = 0;            // The checksums of extents with a lower stamp are durable.
  int64_t in_sync_version = 0;     // Of the last record in which this copy was in sync.
  bool is_partial = false;         // It has begun to catch up, and has not finished.
  ScrubState scrub{};
  // No checksum is older than its block's last flush, so any content that matches it is correct after a crash.
  bool flushes_checksums = false;
  // All its data has had checksums, so a block that lacks one has lost it in a crash.
  bool had_all_checksums = false;
  // It has marked a block as unproven since all copies were last in sync, so an absent one may have a better version.
  bool has_unproven_blocks = false;

  bool operator==(const CopyState&) const = default;
};

struct StoredCopy {
  CopyState state{};
  std::vector<Era> stamps{};  // For each extent, the last era in which it was written. Zero: it is all zeros.
};

class Disk {
 public:
  virtual ~Disk() = default;
  // The reason kInvalid means that the medium cannot be read there.
  virtual Status read(uint64_t offset, std::span<char> out) = 0;
  // A power cut may lose any part of these two until sync() has returned.
  virtual Status write(uint64_t offset, std::string_view bytes) = 0;
  virtual Status zero(uint64_t offset, uint64_t length) = 0;
  virtual Status sync() = 0;
  // One for each block, and zero where none was written. A power cut may lose any until sync_checksums() has returned.
  virtual Status read_checksums(uint64_t first_block, std::span<uint32_t> out) = 0;
  virtual Status write_checksums(uint64_t first_block, std::span<const uint32_t> checksums) = 0;
  virtual Status sync_checksums() = 0;
  // A hint that the next read of the range should come from the medium.
  virtual void evict(uint64_t /*offset*/, uint64_t /*length*/) {}
  // These five are durable when they return. The first saves a block outside the volume before it is overwritten.
  virtual Status keep_block(uint64_t offset, std::string_view block) = 0;
  virtual Status grow(uint64_t size) = 0;
  virtual Status save_stamps(size_t first, std::span<const Era> stamps) = 0;
  virtual Status save_state(const CopyState& state) = 0;
  // The state differs from the saved one only by History::apply_step().
  virtual Status save_step(const CopyState& state) { return save_state(state); }
  // After an error: checks that the disk is usable, and discards cached data that may not have reached it.
  virtual Status recover() = 0;
};

}  // namespace skerry::replication

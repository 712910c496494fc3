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

namespace skerry::replication {

// An era is the time between two checkpoints. Its number has the primary's term in the upper half, so it only rises.
using Era = uint64_t;
constexpr Era first_era_of(uint64_t term) { return term << 32; }
constexpr uint64_t term_of_era(Era era) { return era >> 32; }

// The unit of change tracking. It is part of the disk and wire formats.
inline constexpr uint64_t kExtentBytes = 8 << 20;
constexpr size_t extents_in(uint64_t bytes) { return static_cast<size_t>((bytes + kExtentBytes - 1) / kExtentBytes); }

struct CopyState {
  api::replication::Record record{};  // The newest that this copy has seen.
  // Nodes that this copy may have proposed to add to `record` as in sync. Flushes wait for them as if it had.
  std::set<std::string> proposed{};
  uint64_t term = 0;         // The highest that it has seen.
  uint64_t served_term = 0;  // The last in which it was attached.
  uint64_t lineage = 0;
  // The data is what all copies had at the start of this era, except in extents whose stamp is not lower.
  Era checkpoint = 0;
  uint64_t size = 0;

  bool operator==(const CopyState&) const = default;
};

struct StoredCopy {
  CopyState state{};
  std::vector<Era> stamps{};  // For each extent, the last era in which it was written. Zero: it is all zeros.
};

class Disk {
 public:
  virtual ~Disk() = default;
  virtual Status read(uint64_t offset, std::span<char> out) = 0;
  // A power cut may lose any part of these two until sync() has returned.
  virtual Status write(uint64_t offset, std::string_view bytes) = 0;
  virtual Status zero(uint64_t offset, uint64_t length) = 0;
  virtual Status sync() = 0;
  // These three are durable when they return.
  virtual Status grow(uint64_t size) = 0;
  virtual Status save_stamps(size_t first, std::span<const Era> stamps) = 0;
  virtual Status save_state(const CopyState& state) = 0;
  // After an error: checks that the disk is usable, and discards cached data that may not have reached it.
  virtual Status recover() = 0;
};

}  // namespace skerry::replication

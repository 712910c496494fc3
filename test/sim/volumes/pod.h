// Pod: the user of one attachment. It calls the Replica as FuseFile does, and tells the Ledger what it has done.
//
// It uses two small regions of each extent: one inside it, and one across its border with the next.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "node/replication/replica.h"
#include "sim/volumes/ledger.h"

namespace skerry::volume_sim {

inline constexpr uint64_t kRegionBytes = 2 * replication::kBlockBytes;
// Even regions lie inside the extent region / 2.
uint64_t region_offset(uint64_t region);

class Pod {
 public:
  // Nothing if the disk fails.
  static std::optional<Ledger::Image> read_all(const World& world, replication::Replica& replica);
  Pod(World& world, Ledger& ledger, replication::Replica& replica, size_t attachment)
      : world_(world), ledger_(ledger), replica_(replica), attachment_(attachment) {}

  void act_randomly();
  void write(uint64_t offset, uint64_t length);
  void flush();
  // Returns whether a flush has completed.
  bool collect_flushes();
  bool is_flushing() const { return !flushes_.empty(); }

 private:
  replication::Primary* ready_primary();
  void discard(uint64_t offset, uint64_t length);

  World& world_;
  Ledger& ledger_;
  replication::Replica& replica_;
  const size_t attachment_;
  std::optional<uint64_t> region_;
  uint64_t last_write_ = 0;
  std::deque<std::pair<uint64_t, uint64_t>> flushes_;  // Each with the last write before it.
};

}  // namespace skerry::volume_sim

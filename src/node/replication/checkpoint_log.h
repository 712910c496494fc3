// CheckpointLog: the checkpoints from which a copy's data descends, so that two copies can find a common one. Pure.
//
// For each of them, the data is what all copies had at that checkpoint, except in extents whose stamp is not lower.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::replication {

// An era is the time between two checkpoints. Its number has the primary's term in the upper half.
using Era = uint64_t;
constexpr Era first_era_of(uint64_t term) { return term << 32; }
constexpr uint64_t term_of_era(Era era) { return era >> 32; }

class CheckpointLog {
 public:
  CheckpointLog() = default;
  // `base` is the last checkpoint of an earlier version, which gives them no IDs.
  explicit CheckpointLog(Era base) : base_(base) {}

  Era last() const { return entries_.empty() ? base_ : entries_.back().era; }
  // `seed` must differ each time, also after a machine has been restored from an image. The log keeps the last four
  // checkpoints, and then two for each doubling of the age.
  void append(Era era, std::string_view seed);
  // Removes all that follow the last one which both logs have.
  void truncate_to_common(const CheckpointLog& other);

  std::string encode() const;
  // An earlier version sends and stores no bytes, but only its last checkpoint.
  static Result<CheckpointLog> decode(std::string_view bytes, Era last_checkpoint);
  bool operator==(const CheckpointLog&) const = default;

 private:
  struct Entry {
    Era era;
    uint64_t index, id;
    bool operator==(const Entry&) const = default;
  };

  Era base_ = 0;
  std::vector<Entry> entries_;  // Oldest first.
};

}  // namespace skerry::replication

// The generations that a copy's data has gone through, and whether another copy may overwrite it (README.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::replication {

struct Generation {
  uint64_t number = 0;    // It is unique. The lowest 32 bits count the steps, from a random start.
  uint64_t step_ids = 0;  // Of the last step in the lower half, and of the one before it in the upper half.
  bool operator==(const Generation&) const = default;
};

struct History {
  std::vector<Generation> generations{};  // Oldest first.
  uint64_t acknowledged = 0;              // The last in which a pod's flush may have completed, or zero.

  // `seed` must differ from that of every other generation of the volume. It keeps the last 128, or the last 2048 while
  // a copy is away.
  void begin_generation(std::string_view seed, bool is_copy_away = false);
  // For the primary that began the last generation, in the form of encode_step(). Nothing if that has no step left.
  std::optional<std::string> next_step(uint32_t id, bool is_acknowledged) const;
  // The last generation and `acknowledged`, which are all that a step changes, with a checksum.
  std::string encode_step() const;
  // Ignores a step that is damaged, older, or of another generation.
  void apply_step(std::string_view bytes);
  // Without the other generations.
  History only_acknowledged() const;
  std::string encode() const;
  static Result<History> decode(std::string_view bytes);
  bool operator==(const History&) const = default;
};

enum class Ancestry {
  kContained,  // The other copy has all acknowledged writes of this one.
  kDiverged,
  kRestored,  // It is too many steps behind for their IDs to be compared, which only an image can be.
  kUnknown,   // The histories have nothing in common.
};
Ancestry ancestry_of(const History& own, const History& other);

}  // namespace skerry::replication

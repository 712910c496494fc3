// What is written when the power goes, each with the real code, and what has to be left of it.
#pragma once

#include <atomic>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "disk.h"
#include "lib/base/result.h"

namespace skerry::powercut {

// One thing that is written again and again, each time with the next number; in memory that outlives the writer.
struct Slot {
  std::atomic<int64_t> begun{0}, kept{0};  // kept: acknowledged
};
inline constexpr size_t kSlots = 64;

struct Part {
  const char* name;
  unsigned writes;    // that are begun before a cut, at most
  const char* plant;  // the calls without which it has to lose something
  // In the process that loses its power. Returns when the disk has gone.
  Status (*write)(const Disk& disk, Slot* slots, std::mt19937& random);
  // Opens it as a start does. The number that each slot has; an error for whatever would need a person.
  Result<std::vector<int64_t>> (*read)(const Disk& disk, const Slot* slots);
};
const std::vector<Part>& parts();

}  // namespace skerry::powercut

// Ledger: what one disk could hold after a power cut, if it had received all that the pods have written.
//
// That is, for each sector, the last value that was flushed or any that was written later. A new attachment settles
// the question: what it reads first must be one of these, and from then on counts as flushed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/volumes/disk.h"
#include "sim/volumes/world.h"

namespace skerry::volume_sim {

class Ledger {
 public:
  using Image = std::map<uint64_t, Tag>;  // By sector.
  explicit Ledger(World& world) : world_(world) {}

  // Returns the number of the new attachment.
  size_t attach(const std::string& node, const Image& first_read);
  // Returns the number of the write, which is also the tag of its sectors unless it is a discard.
  uint64_t write(size_t attachment, uint64_t offset, uint64_t length, bool discards);
  // A flush has completed that began after the attachment's write with this number.
  void flushed(size_t attachment, uint64_t write);
  void check_copy(const SimulatedDisk& disk) const;
  // The user has accepted a loss of data, so the next attachment may read anything.
  void forget() { is_forgotten_ = true; }

 private:
  struct Value {
    uint64_t write;
    Tag tag;
  };
  bool is_current(size_t attachment) const { return attachment == inherited_.size(); }
  void check_sector(const SimulatedDisk& disk, uint64_t number, const std::vector<Value>& values) const;

  World& world_;
  std::map<uint64_t, std::vector<Value>> possible_;  // By sector, oldest first.
  uint64_t last_write_ = 0;
  // For each attachment that has a successor: the successor has read all its writes up to this one.
  std::vector<uint64_t> inherited_;
  bool is_forgotten_ = false;
};

}  // namespace skerry::volume_sim

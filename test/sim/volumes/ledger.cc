#include "sim/volumes/ledger.h"

#include <algorithm>

namespace skerry::volume_sim {

size_t Ledger::attach(const std::string& node, const Image& first_read) {
  uint64_t inherited = last_write_;
  for (auto& [sector, values] : possible_) {
    const Tag tag = first_read.contains(sector) ? first_read.at(sector) : 0;
    const auto found =
        std::find_if(values.rbegin(), values.rend(), [&](const Value& value) { return value.tag == tag; });
    if (found == values.rend() && !is_forgotten_)
      world_.fail("a flushed write is lost: " + node + " reads " + std::to_string(tag) + " in sector " +
                  std::to_string(sector) + ", which had " + std::to_string(values.front().tag));
    if (found != values.rend() && found != values.rbegin()) inherited = std::min(inherited, found.base()->write - 1);
    values = {{0, tag}};
  }
  is_forgotten_ = false;
  inherited_.push_back(inherited);
  return inherited_.size();
}

uint64_t Ledger::write(size_t attachment, uint64_t offset, uint64_t length, bool discards) {
  ++last_write_;
  const uint64_t first = offset / kSectorBytes, end = (offset + length) / kSectorBytes;
  for (uint64_t sector = first; !discards && sector < end; ++sector)
    if (!possible_.contains(sector)) possible_[sector] = {{0, 0}};
  // What a pod writes after it has been replaced must never reach a copy that is in sync.
  if (!is_current(attachment)) return last_write_;
  for (auto it = possible_.lower_bound(first); it != possible_.end() && it->first < end; ++it)
    it->second.push_back({last_write_, discards ? 0 : last_write_});
  return last_write_;
}

void Ledger::flushed(size_t attachment, uint64_t write) {
  // The answers to a flush may arrive after a takeover, but only if the successor has its data.
  if (!is_current(attachment)) {
    if (write > inherited_[attachment])
      world_.fail("flushes of two attachments interleave: write " + std::to_string(write) +
                  " is acknowledged, but a later attachment has begun without it");
    return;
  }
  for (auto& [sector, values] : possible_) {
    size_t obsolete = 0;
    while (obsolete + 1 < values.size() && values[obsolete + 1].write <= write) ++obsolete;
    if (obsolete > 0) values.erase(values.begin(), values.begin() + static_cast<ptrdiff_t>(obsolete));
  }
}

void Ledger::check_copy(const SimulatedDisk& disk) const {
  if (is_forgotten_) return;
  for (const auto& [number, values] : possible_) check_sector(disk, number, values);
}

void Ledger::check_sector(const SimulatedDisk& disk, uint64_t number, const std::vector<Value>& values) const {
  const auto check = [&](Tag tag) {
    for (const Value& value : values)
      if (value.tag == tag) return;
    world_.fail(std::string(values.front().write == 0 ? "what an attachment first read" : "a flushed write") +
                " is not durable on a copy that is in sync: a power cut can leave " + disk.id() + " with " +
                std::to_string(tag) + " in sector " + std::to_string(number) + ", which had " +
                std::to_string(values.front().tag));
  };
  const auto sector = disk.sectors().find(number);
  if (sector == disk.sectors().end()) return check(0);
  check(sector->second.durable);
  for (const Tag tag : sector->second.unsynced) check(tag);
}

}  // namespace skerry::volume_sim

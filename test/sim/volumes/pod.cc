#include "sim/volumes/pod.h"

#include <algorithm>
#include <cstring>
#include <string>

namespace skerry::volume_sim {
namespace {

using replication::kExtentBytes;

uint64_t regions_in(uint64_t size) {
  uint64_t count = 0;
  while (region_offset(count) + kRegionBytes <= size) ++count;
  return count;
}

}  // namespace

uint64_t region_offset(uint64_t region) {
  return region / 2 * kExtentBytes + (region % 2 == 0 ? 64 << 10 : kExtentBytes - kRegionBytes / 2);
}

std::optional<Ledger::Image> Pod::read_all(const World& world, replication::Replica& replica) {
  Ledger::Image image;
  std::string bytes;
  for (uint64_t region = 0; region < regions_in(replica.size()); ++region) {
    if (replica.primary() == nullptr) return std::nullopt;
    const auto outcome = replica.primary()->read(region_offset(region), kRegionBytes, bytes);
    if (outcome == replication::Primary::Read::kDamaged) world.fail("a block that has a good copy cannot be read");
    if (outcome == replication::Primary::Read::kWaiting) return std::nullopt;
    for (size_t at = 0; at < bytes.size(); at += kSectorBytes)
      image[(region_offset(region) + at) / kSectorBytes] = tag_at(bytes, at);
  }
  return image;
}

replication::Primary* Pod::ready_primary() {
  replication::Primary* primary = replica_.primary();
  return primary != nullptr && primary->accepts_writes() ? primary : nullptr;
}

void Pod::act_randomly() {
  // It stays in a region for a while, so that the other extents have old stamps.
  if (!region_ || world_.chance(15)) region_ = world_.below(regions_in(replica_.size()));
  constexpr uint64_t kSectors = kRegionBytes / kSectorBytes;
  const uint64_t first = world_.below(kSectors), length = (1 + world_.below(kSectors - first)) * kSectorBytes;
  const uint64_t offset = region_offset(*region_) + first * kSectorBytes, choice = world_.below(1000);
  if (choice < 550) return write(offset, length);
  if (choice < 620) return discard(offset, length);
  if (choice < 630) return discard(offset, std::min(replica_.size() - offset, 2 * kExtentBytes));
  if (choice < 998) return flush();
  for (int i = 0; i < 200; ++i) write(region_offset(*region_), kRegionBytes);  // This builds up a backlog.
}

void Pod::write(uint64_t offset, uint64_t length) {
  replication::Primary* primary = ready_primary();
  if (primary == nullptr) return;
  last_write_ = ledger_.write(attachment_, offset, length, false);
  std::string bytes(length, '\0');
  for (size_t at = 0; at < length; at += kSectorBytes) put_tag(&bytes[at], last_write_);
  (void)primary->write(offset, bytes);
}

void Pod::discard(uint64_t offset, uint64_t length) {
  replication::Primary* primary = ready_primary();
  if (primary == nullptr) return;
  last_write_ = ledger_.write(attachment_, offset, length, true);
  (void)primary->zero(offset, length);
}

void Pod::flush() {
  if (replication::Primary* primary = ready_primary()) flushes_.emplace_back(primary->flush(), last_write_);
}

bool Pod::collect_flushes() {
  const size_t before = flushes_.size();
  replication::Primary* primary = replica_.primary();
  for (; primary != nullptr && is_flushing() && flushes_.front().first <= primary->flushed(); flushes_.pop_front())
    ledger_.flushed(attachment_, flushes_.front().second);
  return flushes_.size() < before;
}

}  // namespace skerry::volume_sim

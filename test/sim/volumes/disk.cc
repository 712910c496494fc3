#include "sim/volumes/disk.h"

#include <algorithm>
#include <cassert>
#include <cstring>

namespace skerry::volume_sim {
namespace {

Status disk_status(bool succeeded) { return succeeded ? Status() : internal_error("input/output error"); }

}  // namespace

Tag tag_at(std::string_view bytes, size_t offset) {
  Tag tag = 0;
  std::memcpy(&tag, bytes.data() + offset, sizeof tag);
  return tag;
}

void put_tag(char* sector, Tag tag) {
  const Tag words[] = {tag, tag & 0xffffff};
  std::memcpy(sector, words, sizeof words);
}

std::optional<replication::StoredCopy> SimulatedDisk::open() {
  if (!sync() || !sync_checksums()) return std::nullopt;
  drop_cache();
  if (id_.empty()) {
    checksums_.clear();
    id_ = host_.name + std::to_string(++identities_);
    stored_ = {{.size = file_size_}, std::vector<replication::Era>(replication::extents_in(file_size_), 1)};
  }
  replication::StoredCopy stored = stored_;
  assert(stored.stamps.size() >= replication::extents_in(stored.state.size));
  stored.stamps.resize(replication::extents_in(stored.state.size));
  return stored;
}

void SimulatedDisk::drop_cache() {
  for (auto* file : {&sectors_, &checksums_})
    for (auto& [number, sector] : *file) sector.cached = sector.durable;
}

void SimulatedDisk::lose_power() {
  const auto percent_kept = world_.pick<uint64_t>({0, 50, 50, 100});
  for (auto* file : {&sectors_, &checksums_})
    for (auto& [number, sector] : *file) {
      if (!sector.unsynced.empty() && world_.chance(percent_kept)) sector.durable = world_.pick(sector.unsynced);
      sector.unsynced.clear();
    }
  drop_cache();
  operations_until_power_cut = 0;
}

void SimulatedDisk::wipe() {
  id_.clear();
  stored_ = {};
  file_size_ = 0;
  sectors_.clear();
}

void SimulatedDisk::set_aside() {
  images_set_aside.push_back(sectors_);
  wipe();
}

void SimulatedDisk::flip_bit(uint64_t offset, bool in_checksum) {
  Sector& sector = in_checksum ? checksums_[offset / replication::kBlockBytes] : sectors_[offset / kSectorBytes];
  sector.cached = sector.durable ^= Tag{1} << (24 + host_.name[0] - 'a');
}

std::function<void()> SimulatedDisk::take_image(bool with_history) {
  return [this, with_history, stored = stored_, sectors = sectors_, checksums = checksums_] {
    checksums_ = checksums;
    stored_ = stored;
    if (!with_history) {
      stored_.state.history = {};
      stored_.state.is_history_shared = false;
      stored_.state.checkpoints = replication::CheckpointLog(stored_.state.checkpoint);
    }
    sectors_ = sectors;
    lose_power();
  };
}

void SimulatedDisk::copy_from(const SimulatedDisk& other) {
  id_ = other.id_;
  stored_ = other.stored_;
  file_size_ = other.file_size_;
  sectors_ = other.sectors_;
  checksums_ = other.checksums_;
}

SimulatedDisk::Outcome SimulatedDisk::begin_change(bool fails_in_this_health) {
  if (!host_.powered) return Outcome::kNothing;
  ++changes;
  if (operations_until_power_cut > 0 && --operations_until_power_cut == 0) {
    on_power_cut();
    return Outcome::kPartly;
  }
  const bool fails =
      fails_in_this_health || health == Health::kBroken || (health == Health::kFlaky && world_.chance(15));
  return fails ? Outcome::kPartly : Outcome::kDone;
}

bool SimulatedDisk::takes_effect(Outcome outcome) {
  return outcome == Outcome::kDone || (outcome == Outcome::kPartly && world_.chance(50));
}

Status SimulatedDisk::read(uint64_t offset, std::span<char> out) {
  assert(offset % kSectorBytes == 0 && offset + out.size() <= file_size_);
  if (health == Health::kBroken || (bad_sector >= offset && bad_sector < offset + out.size()))
    return Error(Reason::kInvalid, "input/output error");
  extents_read.insert(offset / replication::kExtentBytes);
  std::memset(out.data(), 0, out.size());
  const auto end = sectors_.lower_bound((offset + out.size()) / kSectorBytes);
  for (auto it = sectors_.lower_bound(offset / kSectorBytes); it != end; ++it)
    put_tag(&out[it->first * kSectorBytes - offset], it->second.cached);
  return {};
}

Status SimulatedDisk::write(uint64_t offset, std::string_view bytes) {
  assert(offset % kSectorBytes == 0 && bytes.size() % kSectorBytes == 0 && offset + bytes.size() <= file_size_);
  const Outcome outcome = begin_change(health == Health::kFull);
  for (size_t at = 0; at < bytes.size(); at += kSectorBytes) {
    if (!takes_effect(outcome)) continue;
    if (bad_sector == offset + at) bad_sector.reset();
    Sector& sector = sectors_[(offset + at) / kSectorBytes];
    sector.unsynced.push_back(sector.cached = tag_at(bytes, at));
  }
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::zero(uint64_t offset, uint64_t length) {
  assert(offset % kSectorBytes == 0 && length % kSectorBytes == 0 && offset + length <= file_size_);
  const Outcome outcome = begin_change(false);
  if (bad_sector >= offset && bad_sector < offset + length) bad_sector.reset();
  const auto end = sectors_.lower_bound((offset + length) / kSectorBytes);
  for (auto it = sectors_.lower_bound(offset / kSectorBytes); it != end; ++it)
    if (takes_effect(outcome)) it->second.unsynced.push_back(it->second.cached = 0);
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::read_checksums(uint64_t first_block, std::span<uint32_t> out) {
  std::ranges::fill(out, 0);
  for (auto it = checksums_.lower_bound(first_block); it != checksums_.end() && it->first < first_block + out.size();
       ++it)
    out[it->first - first_block] = static_cast<uint32_t>(it->second.cached);
  return {};
}

Status SimulatedDisk::write_checksums(uint64_t first_block, std::span<const uint32_t> checksums) {
  const Outcome outcome = begin_change(health == Health::kFull);
  for (size_t i = 0; i < checksums.size(); ++i) {
    if ((checksums[i] == 0 && !checksums_.contains(first_block + i)) || !takes_effect(outcome)) continue;
    Sector& entry = checksums_[first_block + i];
    entry.unsynced.push_back(entry.cached = checksums[i]);
  }
  return disk_status(outcome == Outcome::kDone);
}

// As on Linux, what a failed sync has not written stays in the cache, and no later sync writes it.
Status SimulatedDisk::sync(std::map<uint64_t, Sector>& file) {
  const Outcome outcome = begin_change(health == Health::kSyncFails);
  if (outcome == Outcome::kNothing) return disk_status(false);
  for (auto& [number, sector] : file) {
    if (sector.unsynced.empty()) continue;
    if (takes_effect(outcome)) sector.durable = sector.cached;
    sector.unsynced.clear();
  }
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::keep_block(uint64_t /*offset*/, std::string_view /*block*/) {
  return disk_status(begin_change(health == Health::kFull) == Outcome::kDone);
}

Status SimulatedDisk::grow(uint64_t size) {
  const Outcome outcome = begin_change(false);
  if (takes_effect(outcome)) file_size_ = std::max(file_size_, size);
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::save_stamps(size_t first, std::span<const replication::Era> stamps) {
  const Outcome outcome = begin_change(false);
  if (takes_effect(outcome)) stored_.stamps.resize(std::max(stored_.stamps.size(), first + stamps.size()));
  for (size_t i = 0; i < stamps.size() && first + i < stored_.stamps.size(); ++i)
    if (takes_effect(outcome)) stored_.stamps[first + i] = stamps[i];
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::save_state(const replication::CopyState& state) {
  const Outcome outcome = begin_change(health == Health::kFull);
  if (takes_effect(outcome)) stored_.state = state;
  return disk_status(outcome == Outcome::kDone);
}

Status SimulatedDisk::recover() {
  TRY(disk_status(health != Health::kFull));
  TRY(sync());
  TRY(sync_checksums());
  drop_cache();
  return {};
}

}  // namespace skerry::volume_sim

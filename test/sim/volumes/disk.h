// SimulatedDisk: a copy's files, with a page cache, power cuts and errors.
//
// Only sectors that were written are stored, each as the number of the write that it came from.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/replication/disk.h"
#include "sim/volumes/world.h"

namespace skerry::volume_sim {

inline constexpr uint64_t kSectorBytes = 512;
// The first eight bytes of a sector.
using Tag = uint64_t;
Tag tag_at(std::string_view bytes, size_t offset);
// It repeats the lowest three bytes, so that a write changes at least two bytes of a sector, and a flipped bit one.
void put_tag(char* sector, Tag tag);

class SimulatedDisk final : public replication::Disk {
 public:
  enum class Health { kGood, kFlaky, kSyncFails, kFull, kBroken };
  struct Sector {
    Tag durable = 0, cached = 0;
    std::vector<Tag> unsynced{};  // A power cut leaves one of these, or `durable`.
  };

  SimulatedDisk(World& world, Host& host) : world_(world), host_(host) {}

  // Does what FileDisk::open() does. A blank disk gets a new ID.
  std::optional<replication::StoredCopy> open();
  // Empty while the disk is blank.
  const std::string& id() const { return id_; }
  const std::map<uint64_t, Sector>& sectors() const { return sectors_; }
  uint64_t size() const { return stored_.state.size; }
  void lose_power();
  void wipe();
  // Returns a function that puts back what is on the disk now. The host must be off when that is called.
  std::function<void()> take_image(bool with_history = true);
  void copy_from(const SimulatedDisk& other);
  // The copy loses its identity and its state, but keeps its data.
  void damage_metadata() { id_.clear(); }
  // In the sector at this offset, or in the checksum of its block.
  void flip_bit(uint64_t offset, bool in_checksum);
  void set_aside();

  Status read(uint64_t offset, std::span<char> out) override;
  Status write(uint64_t offset, std::string_view bytes) override;
  Status zero(uint64_t offset, uint64_t length) override;
  Status sync() override { return sync(sectors_); }
  Status read_checksums(uint64_t first_block, std::span<uint32_t> out) override;
  Status write_checksums(uint64_t first_block, std::span<const uint32_t> checksums) override;
  Status sync_checksums() override { return sync(checksums_); }
  Status keep_block(uint64_t offset, std::string_view block) override;
  Status grow(uint64_t size) override;
  Status save_stamps(size_t first, std::span<const replication::Era> stamps) override;
  Status save_state(const replication::CopyState& state) override;
  Status recover() override;

  Health health = Health::kGood;
  // If positive, the host loses its power during the operation that brings this to zero.
  uint64_t operations_until_power_cut = 0;
  std::function<void()> on_power_cut;
  uint64_t changes = 0;                // Counts all operations except reads.
  std::optional<uint64_t> bad_sector;  // The offset of one that cannot be read until it is written or discarded.
  std::set<uint64_t> extents_read;
  std::vector<std::map<uint64_t, Sector>> images_set_aside;

 private:
  enum class Outcome { kDone, kPartly, kNothing };
  Outcome begin_change(bool fails_in_this_health);
  bool takes_effect(Outcome outcome);
  void drop_cache();
  Status sync(std::map<uint64_t, Sector>& file);

  World& world_;
  Host& host_;
  std::string id_;
  int identities_ = 0;
  replication::StoredCopy stored_;
  uint64_t file_size_ = 0;
  std::map<uint64_t, Sector> sectors_, checksums_;  // The checksums are by block.
};

}  // namespace skerry::volume_sim

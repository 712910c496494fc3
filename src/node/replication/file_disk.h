// FileDisk: a copy as files in a directory.
//
//   data.img     the volume, as a sparse file; with no Skerry running, it can be mounted as it is
//   stamps       eight little-endian bytes for each extent
//   checksums    four little-endian bytes for each block. If it is missing, a scrub computes it again
//   state.json   the CopyState
//   step         History::encode_step(), which changes too often to replace state.json for it. Two blocks take turns,
//                in case a write is torn. Each begins with the SHA-256 of the state.json that it continues
//   key          the private key. It is written last, so it vouches for the other files
//
// If another file is missing or damaged, the copy gets a new key. The record then does not count it as in sync, and it
// is compared in full with a copy that is. data.img is never discarded.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "lib/os/fd.h"
#include "node/replication/copy_directory.h"
#include "node/replication/disk.h"

namespace skerry::replication {

Json state_to_json(const CopyState& state);
Result<CopyState> state_from_json(const Json& value);

class FileDisk final : public Disk {
 public:
  struct Opened {
    std::unique_ptr<FileDisk> disk;
    StoredCopy stored;
    std::string key;
  };
  // The directory must exist.
  static Result<Opened> open(const std::string& directory);
  CopyDirectory& directory() { return directory_; }
  // The last copy that is in sync may fill its disk, or nobody could mount the volume to delete files.
  void set_uses_reserve(bool uses) { uses_reserve_ = uses; }

  Status read(uint64_t offset, std::span<char> out) override;
  Status write(uint64_t offset, std::string_view bytes) override;
  Status zero(uint64_t offset, uint64_t length) override;
  Status sync() override;
  Status read_checksums(uint64_t first_block, std::span<uint32_t> out) override;
  Status write_checksums(uint64_t first_block, std::span<const uint32_t> checksums) override;
  Status sync_checksums() override;
  void evict(uint64_t offset, uint64_t length) override;
  Status keep_block(uint64_t offset, std::string_view block) override;
  Status grow(uint64_t size) override;
  Status save_stamps(size_t first, std::span<const Era> stamps) override;
  Status save_state(const CopyState& state) override;
  Status save_step(const CopyState& state) override;
  Status recover() override;

  // Open files stay usable when somebody deletes or replaces them, so only these checks show that.
  bool has_its_image(uint64_t size) const;
  bool is_image_deleted() const;
  // Writes the other files again if they are missing or too short for a volume of this size.
  Status restore_metadata(uint64_t size, const std::function<StoredCopy()>& stored);
  // Writes a deleted image back from the open file. The copy must then be opened again.
  Status restore_image(const StoredCopy& stored);
  // So that whatever has taken the image's place does not count as this copy.
  Status remove_key() const;

 private:
  using File = CopyDirectory::File;

  explicit FileDisk(const std::string& directory) : directory_(directory) {}
  Result<StoredCopy> load() const;
  Result<StoredCopy> start_over();
  Status restore_checksums();
  Result<uint64_t> data_size() const;
  Status open_file(os::Fd& fd, File name) const;
  bool is_file_in_place(File name, int fd, uint64_t size) const;
  Status check_space(uint64_t offset, uint64_t length);
  Error data_error(const char* operation, int error) const;

  CopyDirectory directory_;
  std::string key_;
  os::Fd data_, stamps_, checksums_, step_;
  std::string state_digest_;  // Empty unless the content of state.json is known.
  uint64_t step_offset_ = 0;
  uint64_t bytes_until_space_check_ = 0;
  bool uses_reserve_ = false;
};

}  // namespace skerry::replication

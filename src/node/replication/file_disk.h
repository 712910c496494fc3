// FileDisk: a copy as files in a directory.
//
//   data.img     the volume, as a sparse file; with no Skerry running, it can be mounted as it is
//   stamps       eight little-endian bytes for each extent
//   state.json   the CopyState
//   key          the private key. It is written last, so it vouches for the other files
//
// If a file is missing or damaged, the copy gets a new key. The record then does not count it as in sync, and it is
// compared in full with a copy that is. data.img is never discarded.
#pragma once

#include <memory>
#include <string>

#include "lib/os/fd.h"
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

  Status read(uint64_t offset, std::span<char> out) override;
  Status write(uint64_t offset, std::string_view bytes) override;
  Status zero(uint64_t offset, uint64_t length) override;
  Status sync() override;
  Status grow(uint64_t size) override;
  Status save_stamps(size_t first, std::span<const Era> stamps) override;
  Status save_state(const CopyState& state) override;
  Status recover() override;

 private:
  explicit FileDisk(std::string directory) : directory_(std::move(directory)) {}
  Result<StoredCopy> load() const;
  Result<StoredCopy> start_over();
  Result<uint64_t> data_size() const;
  Error data_error(const char* operation, int error) const;

  const std::string directory_;
  os::Fd data_, stamps_;
};

}  // namespace skerry::replication

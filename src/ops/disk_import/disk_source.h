// DiskSource: the user's disk file, checked and in a format that a machine can boot.
//
// A compressed raw disk is decompressed twice, to check it and to send it, and so needs no space on this machine. Other
// compressed disks and foreign formats pass through unnamed files in the scratch directory.
#pragma once

#include <sys/stat.h>

#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "node/vm/disk_format.h"
#include "ops/disk_import/decompress.h"
#include "ops/disk_import/progress.h"

namespace skerry::disk_import {

class DiskSource {
 public:
  // Receives the parts of the file that are not zero, in ascending order, each of at most vm::transfer::kLargestExtent
  // bytes. While zeros are read, it receives empty extents.
  using TakeExtent = std::function<Status(uint64_t offset, std::string_view bytes)>;

  // Errors start with the path.
  static Result<DiskSource> open(const std::string& path, const std::string& scratch_directory, Progress& progress);

  const vm::DiskImage& image() const { return image_; }
  // The size of the file that is to be stored.
  uint64_t size() const { return size_; }
  // Fails if the file has changed since it was opened.
  Status read_extents(const TakeExtent& take) const;

 private:
  Status prepare(const std::string& scratch_directory, Progress& progress);
  Status open_file();
  Status use_file(os::Fd file);
  Status check_unchanged(uint64_t size_read) const;
  Status measure_compressed(Progress& progress);
  Status unpack(os::Fd scratch, Progress& progress);
  Result<uint64_t> read_compressed(const TakeExtent& take) const;
  Status read_plain(const TakeExtent& take) const;
  Result<std::string> read_at(uint64_t offset, size_t size) const;

  std::string path_;
  os::Fd file_;
  struct stat opened_ {};
  Compression compression_ = Compression::kNone;
  // These three describe the decompressed contents, once those are measured.
  uint64_t size_ = 0;
  std::string header_, tail_;
  vm::DiskImage image_;
};

}  // namespace skerry::disk_import

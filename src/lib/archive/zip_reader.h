// ZipReader: reads a zip file by its central directory, which alone has the modes of the entries.
//
// It uses MiniZip, because libarchive drops names that are not ASCII in the C locale. It supports stored and deflated
// entries and Zip64. Checking paths and limiting sizes and counts is the caller's job.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "lib/archive/stream.h"
#include "lib/archive/tar_entry.h"
#include "lib/base/result.h"

namespace skerry::archive {

// A fault of the archive is an Invalid error. No call may follow an error.
class ZipReader {
 public:
  // `fd` is a regular file. Its position changes.
  static Result<ZipReader> open(int fd);

  // Reads the next entry's name, type, mode, size, time and link. Returns false at the end of the archive. An entry
  // that was not made on Unix has the mode 0755. Times have no zone, and are taken as UTC.
  Result<bool> next(TarEntry& entry);
  // The content of the last entry, until next(). The caller must check that it has the declared size.
  Result<Source> data() const;

 private:
  ZipReader() = default;

  std::shared_ptr<void> zip_;
  uint64_t position_ = 0;  // Of the next entry in the central directory.
  uint64_t entries_left_ = 0;
  uint64_t flags_ = 0, method_ = 0;  // Of the last entry.
};

}  // namespace skerry::archive

// ZipReader: reads a zip file by its central directory, which alone has the modes of the entries.
//
// libarchive's reader is not used, because it would link liblzma and libbz2. This one supports stored and deflated
// entries and Zip64. Checking paths and limiting sizes and counts is the caller's job.
#pragma once

#include <cstdint>
#include <string>

#include "lib/archive/stream.h"
#include "lib/archive/tar_entry.h"
#include "lib/base/result.h"

namespace skerry::archive {

// A fault of the archive is an Invalid error. No call may follow an error.
class ZipReader {
 public:
  // `fd` is a regular file, and must outlive the reader and its sources.
  static Result<ZipReader> open(int fd);

  // Reads the next entry's name, type, mode, size, time and link. Returns false at the end of the archive. An entry
  // that was not made on Unix has the mode 0755. Times have no zone, and are taken as UTC.
  Result<bool> next(TarEntry& entry);
  // The content of the last entry. The caller must check that it has the declared size.
  Result<Source> data() const;

 private:
  struct Member {
    uint64_t flags = 0, method = 0, crc = 0, packed_size = 0, size = 0, offset = 0;
  };
  explicit ZipReader(int fd) : fd_(fd) {}
  void apply_zip64_fields(std::string_view extra);

  int fd_;
  uint64_t position_ = 0, end_ = 0;  // of the central directory
  Member member_;
};

}  // namespace skerry::archive

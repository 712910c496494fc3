// TarReader: reads a ustar, pax or GNU tar archive from a stream, by libarchive.
//
// It never touches the file system. Checking paths and limiting sizes and counts is the caller's job.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "lib/archive/stream.h"
#include "lib/archive/tar_entry.h"
#include "lib/base/result.h"

namespace skerry::archive {

struct TarOptions {
  // What is accepted besides a plain archive. kGzipOnce refuses gzip inside gzip.
  enum Compression { kNone, kGzipOnce, kGzipOrZstd };
  enum Strictness {
    kLenient,  // For input that a digest verifies. It may be empty or lack the end blocks; bad headers are skipped.
    kNormal,   // Those are errors. Malformed pax records are ignored.
    kStrict,   // Malformed pax records are errors too.
  };

  Compression compression = kNone;
  Strictness strictness = kNormal;
  // Reads the source to its end after the archive, so that it verifies its checksum or authentication tag.
  bool drain_source = true;
  // Limits all headers of one entry together. libarchive limits each pax header and long name to 1 MiB.
  uint64_t max_header_bytes = UINT64_MAX;
  // The subject of "... is damaged", for an archive that the user knows by another name.
  const char* description = "the tar archive";
};

class LibarchiveReader;

// An error of the source is returned unchanged, and a fault of the archive is Invalid. No call may follow an error.
class TarReader {
 public:
  explicit TarReader(Source source, const TarOptions& options = {});
  ~TarReader();
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  // Skips unread data and reads the next header. Returns false at the end of the archive.
  Result<bool> next(TarEntry& entry);
  // Returns the next piece of the entry's data, or nothing at its end. The piece is valid until the next call.
  // `offset` receives its position in the file, because holes are not returned.
  Result<std::string_view> data(int64_t& offset);
  // Returns how much of the uncompressed archive is consumed. After next(), that is where the entry's data starts.
  uint64_t position() const;

 private:
  Status open();
  Status check_header_size() const;
  Status check_end() const;

  const Source source_;
  const TarOptions options_;
  const std::unique_ptr<LibarchiveReader> reader_;
  bool opened_ = false, in_header_ = false;
  uint64_t header_start_ = 0;
};

// For callers that need the bytes of the tar itself: removes gzip or zstd compression, and passes other input
// unchanged. Pieces have at most 128 KiB. gzip's checksum is not verified.
Result<Source> uncompressed_tar(Source source, const char* description = TarOptions().description);

}  // namespace skerry::archive

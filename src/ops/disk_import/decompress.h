// Reads a compressed disk file: gzip and zstd directly, and xz and bzip2 through this machine's programs.
#pragma once

#include <string_view>

#include "lib/archive/stream.h"

namespace skerry::disk_import {

enum class Compression { kNone, kGzip, kZstd, kXz, kBzip2 };

Compression compression_of(std::string_view header);

// Returns the contents of `fd` from its start, and moves its offset as it reads. The file may consist of several
// members or frames, as parallel compressors write it. One that is truncated or corrupt ends with an error.
Result<archive::Source> decompress_file(int fd, Compression compression);

}  // namespace skerry::disk_import

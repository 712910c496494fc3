// Writes tar archives in the pax format. An archive is a header, data and padding for each entry, and then tar_end().
//
// libarchive's writer is not used, because the output of tar_header() must never change. Node backups split the tar of
// a volume into chunks that are named by their hashes, so other bytes would make every node upload its volumes again.
// libarchive chooses other records and names for its pax headers, and does not guarantee them across versions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/archive/tar_entry.h"

namespace skerry::archive {

// A range of a sparse file that has data.
struct Extent {
  int64_t offset = 0, bytes = 0;
};

// Returns a header with all metadata. With `extents` the file is sparse, and only the data of those ranges follows.
std::string tar_header(const TarEntry& entry, const std::vector<Extent>* extents = nullptr);

// Returns a header for an unknown tar program, such as a container's. It is plain ustar unless a name or number does
// not fit, and omits extended attributes and fractions of a second.
std::string portable_tar_header(const TarEntry& entry);

std::string tar_padding(int64_t data_bytes);
std::string tar_end();

}  // namespace skerry::archive

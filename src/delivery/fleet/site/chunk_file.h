// ChunkFile: the chunks of a file that have arrived so far. On a sealed machine, each is encrypted by itself.
//
// Writes are not synced. What a power cut damages fails the file's digest, and is fetched again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/os/file_cipher.h"

namespace skerry::fleet {

class ChunkFile {
 public:
  explicit ChunkFile(std::string path);

  // The first chunk to request of a file with `size` bytes. The last one is always requested, and completes the file.
  uint64_t resume_offset(uint64_t size) const;
  Status write(uint64_t offset, std::string_view chunk) const;
  // The caller must verify the digest.
  Result<std::string> read() const;

 private:
  Result<std::string> encode(std::string_view chunk) const;

  const std::string path_;
  const os::FileCipher* const cipher_;
  const size_t stored_chunk_bytes_;
};

}  // namespace skerry::fleet

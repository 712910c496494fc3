#include "delivery/fleet/site/chunk_file.h"

#include <sys/stat.h>

#include <algorithm>

#include "delivery/fleet/protocol/frames.h"
#include "lib/os/files.h"
#include "lib/os/partial_file.h"

namespace skerry::fleet {

// Encryption adds the same number of bytes to any text.
ChunkFile::ChunkFile(std::string path)
    : path_(std::move(path)),
      cipher_(os::cipher_for(path_)),
      stored_chunk_bytes_(kChunkBytes + encode("x").value_or("x").size() - 1) {}

// With the magic number, os::read_file() would take all chunks for one encrypted text.
Result<std::string> ChunkFile::encode(std::string_view chunk) const {
  if (cipher_ == nullptr) return std::string(chunk);
  return TRY(cipher_->encrypt(chunk)).substr(os::kEncryptedMagic.size());
}

uint64_t ChunkFile::resume_offset(uint64_t size) const {
  struct stat found {};
  if (size == 0 || ::stat(path_.c_str(), &found) != 0) return 0;
  return std::min(static_cast<uint64_t>(found.st_size) / stored_chunk_bytes_, (size - 1) / kChunkBytes) * kChunkBytes;
}

Status ChunkFile::write(uint64_t offset, std::string_view chunk) const {
  auto file = os::PartialFile::open(path_, {});
  if (!file) return file.error();
  TRY(file->resume_at(offset / kChunkBytes * stored_chunk_bytes_));
  return file->append(TRY(encode(chunk)));
}

Result<std::string> ChunkFile::read() const {
  std::string stored = TRY(os::read_file(path_));
  if (cipher_ == nullptr) return stored;
  std::string content;
  for (size_t at = 0; at < stored.size(); at += stored_chunk_bytes_)
    content += cipher_->decrypt(std::string(os::kEncryptedMagic).append(stored, at, stored_chunk_bytes_)).value_or("");
  return content;
}

}  // namespace skerry::fleet

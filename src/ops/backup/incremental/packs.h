// A tar as chunks in packs, and back. A pack is a concatenation of chunks, each compressed and then encrypted with the
// pack's key, so that a range of it can be read alone. Where the packs are kept is the caller's business.
#pragma once

#include <functional>
#include <map>

#include "lib/base/content_chunker.h"
#include "ops/backup/incremental/index.h"

namespace skerry::backup {

inline constexpr size_t kLargestBackupChunk = 256 << 10;
ContentChunker::Parameters backup_chunking();
ChunkIndex::Id id_of_chunk(std::string_view plain);

// Leaves the chunks in those packs that are `present` with their size and of which the index uses at least half. So a
// backup never keeps much more than twice its size alive.
ChunkIndex worth_reusing(ChunkIndex index, const std::map<std::string, uint64_t>& present);

class PackWriter {
 public:
  using Upload = std::function<Status(const std::string& pack, const std::string& bytes)>;
  // Chunks that `base` has are not uploaded again. New packs are named after `backup`.
  PackWriter(std::string backup, ChunkIndex base, Upload upload, size_t full_pack_bytes = 4 << 20);
  PackWriter(const PackWriter&) = delete;

  Status add(std::string_view bytes) { return chunker_.add(bytes); }
  Result<ChunkIndex> finish();
  // Instead of finish(), after an upload has failed: the base and all uploaded chunks, as the base of another attempt.
  ChunkIndex abandon();

  // For data that has been cut into chunks elsewhere. end_chunk() comes between add() and the others.
  Status end_chunk() { return chunker_.finish(); }
  Status add_chunk(std::string_view plain);
  const ChunkIndex::Chunk* find_in_base(const ChunkIndex::Id& id) const;  // Null if it is not there.
  Status reuse(ChunkIndex::Chunk known);

 private:
  Status check_limits() const;
  Status upload_pack();

  const std::string backup_;
  ChunkIndex base_;  // Its chunks are sorted by ID.
  const Upload upload_;
  const size_t full_pack_bytes_;
  ContentChunker chunker_;
  ChunkIndex index_;
  std::map<uint32_t, uint32_t> reused_;  // From a pack's position in base_ to that in index_.
  std::string open_;                     // The pack that is being filled,
  uint32_t open_position_ = 0;           // and its position in index_.
};

// The plain text of a chunk. `range` is the part of its pack that starts at `offset`. Damage is Invalid.
Result<std::string> open_chunk(const ChunkIndex::Pack& pack, const ChunkIndex::Chunk& chunk, std::string_view range,
                               uint32_t offset);

using ReadPack = std::function<Result<std::string>(const std::string& pack, uint64_t offset, uint64_t bytes)>;
// The tar. A chunk that is not the one in the index is an error.
archive::Source read_chunks(ChunkIndex index, ReadPack read);

}  // namespace skerry::backup

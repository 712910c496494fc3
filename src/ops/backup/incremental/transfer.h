// Moves a volume's tar from its node into a PackWriter, without the chunks that the previous backup has.
//
// The node cuts the tar into chunks, and handles about 4 MiB of them in each round:
//
//   receiver  kAskForOffer
//   node      a line with "<ID in base64>:<size>" for each chunk, separated by spaces
//   receiver  one byte for each chunk: '1' if it is wanted, or else '0'
//   node      the wanted chunks
//
// The node gets no keys, and is not trusted. The receiver hashes what it gets, and reuses a chunk only if its size is
// known to be the offered one. A wrong size would shift the tars of other nodes within the backup.
#pragma once

#include "ops/backup/incremental/packs.h"

namespace skerry::backup {

// A copier that can do this prints kOffersChunks as its first line.
inline constexpr std::string_view kOffersChunks = "chunks-1", kAskForOffer = "c";

struct ChunkChannel {
  std::function<Status(std::string_view)> write;
  std::function<Result<std::string>(size_t bytes)> read;  // Returns exactly that many.
  std::function<Result<std::string>()> read_line{};       // Only the receiver needs it.
};

class ChunkSender {
 public:
  explicit ChunkSender(ChunkChannel channel);
  ChunkSender(const ChunkSender&) = delete;

  Status add(std::string_view bytes) { return chunker_.add(bytes); }
  // Ends one tar. Another may follow.
  Status finish();

 private:
  Status add_chunk(std::string_view chunk);
  Status send_round();

  const ChunkChannel channel_;
  ContentChunker chunker_;
  std::vector<std::string> chunks_, offers_;
  size_t bytes_ = 0;
};

// Receives one tar of that size.
Status receive_chunks(const ChunkChannel& channel, int64_t bytes, PackWriter& writer);

}  // namespace skerry::backup

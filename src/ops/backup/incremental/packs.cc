#include "ops/backup/incremental/packs.h"

#include <algorithm>
#include <memory>

#include "lib/archive/deflate.h"
#include "lib/crypto/box.h"
#include "lib/crypto/sha256.h"

namespace skerry::backup {
namespace {

// Chunks average 48 KiB, so the index takes less than a thousandth of the data.
constexpr size_t kSmallestBackupChunk = 16 << 10;
constexpr int kBackupChunkBits = 15;

std::string_view label_of_chunk(const ChunkIndex::Id& id) { return {id.data(), id.size()}; }

class ChunkReader {
 public:
  ChunkReader(ChunkIndex index, ReadPack read) : index_(std::move(index)), read_(std::move(read)) {}

  Result<std::string_view> next() {
    if (next_ == index_.chunks.size()) return std::string_view();
    const ChunkIndex::Chunk& chunk = index_.chunks[next_];
    const ChunkIndex::Pack& pack = index_.packs[chunk.pack];
    if (next_ == fetched_until_) TRY(fetch());
    ++next_;
    plain_ = TRY(open_chunk(pack, chunk, fetched_, fetched_offset_));
    return std::string_view(plain_);
  }

 private:
  // One request gets all chunks that follow each other in a pack.
  Status fetch() {
    const ChunkIndex::Chunk& first = index_.chunks[next_];
    uint32_t end = first.offset;
    for (; fetched_until_ < index_.chunks.size(); ++fetched_until_) {
      const ChunkIndex::Chunk& chunk = index_.chunks[fetched_until_];
      if (chunk.pack != first.pack || (chunk.offset != end && chunk.offset + chunk.bytes != end) ||
          chunk.offset < first.offset)
        break;
      end = chunk.offset + chunk.bytes;
    }
    fetched_offset_ = first.offset;
    fetched_ = TRY(read_(index_.packs[first.pack].name, first.offset, end - first.offset));
    return {};
  }

  const ChunkIndex index_;
  const ReadPack read_;
  size_t next_ = 0, fetched_until_ = 0;
  uint32_t fetched_offset_ = 0;
  std::string fetched_, plain_;
};

}  // namespace

ContentChunker::Parameters backup_chunking() {
  ContentChunker::Parameters parameters{
      .min_bytes = kSmallestBackupChunk, .max_bytes = kLargestBackupChunk, .zero_bits = kBackupChunkBits};
  for (size_t i = 0; i < parameters.gear.size(); ++i)
    for (const char byte : crypt::sha256(std::to_string(i)))
      parameters.gear[i] = parameters.gear[i] << 8 | static_cast<unsigned char>(byte);
  return parameters;
}

ChunkIndex::Id id_of_chunk(std::string_view plain) {
  ChunkIndex::Id id{};
  std::copy_n(crypt::sha256(plain).begin(), id.size(), id.begin());
  return id;
}

Result<std::string> open_chunk(const ChunkIndex::Pack& pack, const ChunkIndex::Chunk& chunk, std::string_view range,
                               uint32_t offset) {
  const Error damaged(Reason::kInvalid, pack.name + " has been changed or truncated since it was written");
  if (chunk.offset - offset + chunk.bytes > range.size()) return damaged;
  auto packed = crypt::unseal(crypt::Method::kAesGcm, pack.key, label_of_chunk(chunk.id),
                              range.substr(chunk.offset - offset, chunk.bytes));
  if (!packed) return damaged;
  std::string_view rest = *packed;
  auto plain = archive::decompress([&] { return std::exchange(rest, {}); }, kLargestBackupChunk);
  if (!plain || plain->empty() || id_of_chunk(*plain) != chunk.id) return damaged;
  return plain;
}

ChunkIndex worth_reusing(ChunkIndex index, const std::map<std::string, uint64_t>& present) {
  std::ranges::sort(index.chunks, {},
                    [](const ChunkIndex::Chunk& chunk) { return std::pair(chunk.pack, chunk.offset); });
  index.chunks.erase(std::unique(index.chunks.begin(), index.chunks.end()), index.chunks.end());
  std::vector<uint64_t> used(index.packs.size());
  for (const ChunkIndex::Chunk& chunk : index.chunks) used[chunk.pack] += chunk.bytes;
  std::erase_if(index.chunks, [&](const ChunkIndex::Chunk& chunk) {
    const ChunkIndex::Pack& pack = index.packs[chunk.pack];
    const auto found = present.find(pack.name);
    return found == present.end() || found->second != pack.bytes || used[chunk.pack] * 2 < pack.bytes;
  });
  return index;
}

PackWriter::PackWriter(std::string backup, ChunkIndex base, Upload upload, size_t full_pack_bytes)
    : backup_(std::move(backup)),
      base_(std::move(base)),
      upload_(std::move(upload)),
      full_pack_bytes_(full_pack_bytes),
      chunker_(backup_chunking(), [this](std::string_view chunk) { return add_chunk(chunk); }) {
  std::ranges::sort(base_.chunks, {}, &ChunkIndex::Chunk::id);
}

const ChunkIndex::Chunk* PackWriter::find_in_base(const ChunkIndex::Id& id) const {
  const auto found = std::ranges::lower_bound(base_.chunks, id, {}, &ChunkIndex::Chunk::id);
  return found != base_.chunks.end() && found->id == id ? &*found : nullptr;
}

Status PackWriter::check_limits() const {
  if (index_.chunks.size() < kMostChunks && index_.packs.size() < kMostPacks) return {};
  return Error(Reason::kRequestEntityTooLarge, "it is too large for a backup");
}

Status PackWriter::reuse(ChunkIndex::Chunk known) {
  TRY(check_limits());
  const auto [pack, is_new] = reused_.try_emplace(known.pack, static_cast<uint32_t>(index_.packs.size()));
  if (is_new) index_.packs.push_back(base_.packs[known.pack]);
  known.pack = pack->second;
  index_.chunks.push_back(known);
  return {};
}

Status PackWriter::add_chunk(std::string_view plain) {
  TRY(check_limits());
  const ChunkIndex::Id id = id_of_chunk(plain);
  const auto position = static_cast<uint32_t>(index_.packs.size()), size = static_cast<uint32_t>(plain.size());
  if (!index_.chunks.empty() && index_.chunks.back().id == id) {
    index_.chunks.push_back(index_.chunks.back());
    return {};
  }
  if (const ChunkIndex::Chunk* known = find_in_base(id))
    return reuse({id, known->pack, known->offset, known->bytes, size});
  SystemRandom random;
  if (open_.empty()) {
    open_position_ = position;
    index_.packs.push_back({backup_ + "." + std::to_string(position) + ".pack", random.bytes(kPackKeyBytes), 0});
  }
  std::string packed;
  archive::Deflater({.format = archive::Format::kZlib}).deflate(plain, archive::Flush::kFinish, packed);
  const std::string box =
      TRY(crypt::seal(crypt::Method::kAesGcm, index_.packs[open_position_].key, label_of_chunk(id), packed, random));
  index_.chunks.push_back(
      {id, open_position_, static_cast<uint32_t>(open_.size()), static_cast<uint32_t>(box.size()), size});
  open_ += box;
  return open_.size() < full_pack_bytes_ ? Status() : upload_pack();
}

Status PackWriter::upload_pack() {
  ChunkIndex::Pack& pack = index_.packs[open_position_];
  pack.bytes = static_cast<uint32_t>(open_.size());
  TRY(upload_(pack.name, open_));
  open_.clear();
  return {};
}

Result<ChunkIndex> PackWriter::finish() {
  TRY(chunker_.finish());
  if (!open_.empty()) TRY(upload_pack());
  base_ = {};
  return std::move(index_);
}

ChunkIndex PackWriter::abandon() {
  if (!open_.empty())
    std::erase_if(index_.chunks, [&](const ChunkIndex::Chunk& chunk) { return chunk.pack == open_position_; });
  std::erase_if(index_.chunks, [&](const ChunkIndex::Chunk& chunk) { return find_in_base(chunk.id) != nullptr; });
  for (const ChunkIndex::Chunk& chunk : base_.chunks)
    if (!reuse(chunk)) break;
  return std::move(index_);
}

archive::Source read_chunks(ChunkIndex index, ReadPack read) {
  return [reader = std::make_shared<ChunkReader>(std::move(index), std::move(read))] { return reader->next(); };
}

}  // namespace skerry::backup

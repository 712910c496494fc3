#include "ops/backup/incremental/index.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::backup {
namespace {

constexpr size_t kLongestPackName = 512, kChunksEncodedAtOnce = 4096, kEncodedChunkBytes = sizeof(ChunkIndex::Id) + 12;

void append_index_number(std::string& out, size_t number) {
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(number >> shift);
}

uint32_t index_number_at(std::string_view bytes, size_t offset) {
  uint32_t number = 0;
  for (const unsigned char byte : bytes.substr(offset, 4)) number = number << 8 | byte;
  return number;
}

Error damaged_index() { return Error(Reason::kInvalid, "the backup's index is damaged"); }

Result<std::string> take_exactly(archive::Portions& from, size_t bytes) {
  std::string taken = TRY(from.take(bytes));
  if (taken.size() != bytes) return damaged_index();
  return taken;
}

}  // namespace

archive::Source ChunkIndex::encoded() const {
  std::string head(kIndexMark);
  append_index_number(head, packs.size());
  append_index_number(head, chunks.size());
  for (const Pack& pack : packs) {
    append_index_number(head, pack.bytes);
    head += pack.key;
    append_index_number(head, pack.name.size());
    head += pack.name;
  }
  const archive::Source rest = [this, next = size_t{0}, piece = std::string()]() mutable -> Result<std::string_view> {
    piece.clear();
    for (const size_t end = std::min(chunks.size(), next + kChunksEncodedAtOnce); next < end; ++next) {
      const Chunk& chunk = chunks[next];
      piece.append(chunk.id.data(), chunk.id.size());
      for (const uint32_t number : {chunk.pack, chunk.offset, chunk.bytes}) append_index_number(piece, number);
    }
    return std::string_view(piece);
  };
  return archive::one_after_another({archive::text_source(std::move(head)), rest});
}

Result<ChunkIndex> ChunkIndex::decode(archive::Portions& rest) {
  const std::string counts = TRY(take_exactly(rest, 8));
  const size_t packs = index_number_at(counts, 0), chunks = index_number_at(counts, 4);
  if (packs > kMostPacks || chunks > kMostChunks) return damaged_index();
  ChunkIndex index;
  while (index.packs.size() < packs) {
    const std::string fixed = TRY(take_exactly(rest, 8 + kPackKeyBytes));
    const uint32_t bytes = index_number_at(fixed, 0), length = index_number_at(fixed, 4 + kPackKeyBytes);
    if (bytes > kLargestPack || length > kLongestPackName) return damaged_index();
    std::string name = TRY(take_exactly(rest, length));
    if (!name.ends_with(".pack") || name.find_first_not_of("abcdefghijklmnopqrstuvwxyzTZ0123456789-_.") != name.npos)
      return damaged_index();
    index.packs.push_back({std::move(name), fixed.substr(4, kPackKeyBytes), bytes});
  }
  while (index.chunks.size() < chunks) {
    const std::string record = TRY(take_exactly(rest, kEncodedChunkBytes));
    constexpr size_t kId = sizeof(Id);
    Chunk chunk{{}, index_number_at(record, kId), index_number_at(record, kId + 4), index_number_at(record, kId + 8)};
    std::copy_n(record.begin(), kId, chunk.id.begin());
    if (chunk.pack >= packs || chunk.bytes == 0 || uint64_t{chunk.offset} + chunk.bytes > index.packs[chunk.pack].bytes)
      return damaged_index();
    index.chunks.push_back(chunk);
  }
  if (!TRY(rest.take(1)).empty()) return damaged_index();
  return index;
}

std::string ChunkIndex::encoded_sizes() const {
  std::string text;
  for (const Chunk& chunk : chunks) append_index_number(text, chunk.plain_bytes);
  return text;
}

Status ChunkIndex::decode_sizes(archive::Source sizes) {
  const std::string text = TRY(archive::Portions(std::move(sizes)).take(4 * chunks.size() + 1));
  if (text.size() != 4 * chunks.size()) return damaged_index();
  for (size_t i = 0; i < chunks.size(); ++i) chunks[i].plain_bytes = index_number_at(text, 4 * i);
  return {};
}

std::string PackReferences::encoded() const {
  std::string text = std::to_string(sequence) + " " + std::to_string(begun_s) + "\n";
  for (const std::string& pack : packs) text += pack + "\n";
  return text + crypt::sha256_hex(text) + "\n";
}

Result<PackReferences> PackReferences::decode(std::string_view text) {
  const auto lines = split(text, '\n');
  const auto numbers = split(text.substr(0, text.find('\n')), ' ');
  PackReferences references;
  if (numbers.size() == 2) {
    references.sequence = std::clamp<int64_t>(parse_int(numbers[0]).value_or(0), 0, INT64_MAX / 2);
    references.begun_s = std::max<int64_t>(parse_int(numbers[1]).value_or(0), 0);
  }
  for (const std::string_view line : lines)
    if (line.ends_with(".pack")) references.packs.emplace(line);
  if (references.encoded() != text) return Error(Reason::kInvalid, "the list of a backup's packs is damaged");
  return references;
}

}  // namespace skerry::backup

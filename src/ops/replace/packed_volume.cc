#include "ops/replace/packed_volume.h"

#include <algorithm>
#include <deque>
#include <map>

#include "lib/archive/tar_writer.h"
#include "lib/base/strings.h"
#include "ops/backup/incremental/packs.h"
#include "ops/replace/chunks.h"

namespace skerry::estate {
namespace {

using backup::ChunkIndex;

constexpr size_t kFullPeerPack = 512 << 10, kCachedPacks = 32;
static_assert(kFullPeerPack + 2 * backup::kLargestBackupChunk <= kLargestChunk);
// Each generation ends with a small pack. They are merged, because the number of objects is limited.
constexpr ptrdiff_t kMostSmallPacks = 16;

// An index allows no capital letters in names.
std::string name_of_peer_pack(const std::string& id) { return hex_encode(id) + ".pack"; }

std::map<std::string, std::string> ids_by_pack_name(const Json& part) {
  std::map<std::string, std::string> ids;
  for (const std::string& id : ids_in(json::str(part, "chunks"))) ids[name_of_peer_pack(id)] = id;
  return ids;
}

// Peers return only whole objects, and a tar alternates between the packs of several generations.
backup::ReadPack cached_pack_reader(const Json& part, const FetchObject& fetch) {
  using Cached = std::pair<std::string, std::string>;
  return [fetch, ids = ids_by_pack_name(part), cache = std::deque<Cached>()](
             const std::string& name, uint64_t offset, uint64_t bytes) mutable -> Result<std::string> {
    if (const auto found = std::ranges::find(cache, name, &Cached::first); found != cache.end()) {
      std::rotate(cache.begin(), found, found + 1);
    } else {
      std::string pack = TRY(fetch(ids[name]));
      cache.emplace_front(name, std::move(pack));
      if (cache.size() > kCachedPacks) cache.pop_back();
    }
    const std::string& pack = cache.front().second;
    return pack.substr(std::min(static_cast<size_t>(offset), pack.size()), static_cast<size_t>(bytes));
  };
}

Result<ChunkIndex> decode_volume_index(archive::Source source) {
  archive::Portions text(std::move(source));
  if (TRY(text.take(backup::kIndexMark.size())) != backup::kIndexMark)
    return Error(Reason::kInvalid, "the volume's index has an unknown format");
  return ChunkIndex::decode(text);
}

Result<ChunkIndex> root_index_of(const Json& part) {
  return decode_volume_index(archive::text_source(base64_decode(json::str(part, "index")).value_or("")));
}

Result<ChunkIndex> fetch_volume_index(const Json& part, const FetchObject& fetch) {
  ChunkIndex root = TRY(root_index_of(part));
  return decode_volume_index(backup::read_chunks(std::move(root), cached_pack_reader(part, fetch)));
}

ChunkIndex reusable_chunks(Result<ChunkIndex> index, const Json& part, const PackStorage& storage) {
  if (!index) return {};
  const auto is_small = [](const ChunkIndex::Pack& pack) { return pack.bytes < kFullPeerPack / 2; };
  const bool merges = std::ranges::count_if(index->packs, is_small) > kMostSmallPacks;
  std::map<std::string, std::string> ids = ids_by_pack_name(part);
  std::map<std::string, uint64_t> present;
  for (const ChunkIndex::Pack& pack : index->packs)
    if (storage.has(ids[pack.name]) && !(merges && is_small(pack))) present[pack.name] = pack.bytes;
  return backup::worth_reusing(std::move(*index), present);
}

// Each chunk's record has the number of its pack. If the numbers shifted, no part of the stored index could be reused.
void keep_pack_numbers(ChunkIndex& index, const std::map<std::string, uint32_t>& before) {
  std::vector<ChunkIndex::Pack> packs(index.packs.size());
  std::vector<uint32_t> numbers(packs.size());
  std::vector<size_t> unplaced;
  const auto place = [&](size_t from, uint32_t to) {
    numbers[from] = to;
    packs[to] = std::move(index.packs[from]);
  };
  for (size_t from = 0; from < packs.size(); ++from) {
    const auto known = before.find(index.packs[from].name);
    if (known != before.end() && known->second < packs.size()) place(from, known->second);
    else unplaced.push_back(from);
  }
  uint32_t vacant = 0;
  for (const size_t from : unplaced) {
    while (!packs[vacant].name.empty()) ++vacant;
    place(from, vacant);
  }
  index.packs = std::move(packs);
  for (ChunkIndex::Chunk& chunk : index.chunks) chunk.pack = numbers[chunk.pack];
}

// Appends the IDs of the result's packs to `pack_ids`.
Result<ChunkIndex> store_in_packs(const WriteStream& write, const Json& base, Result<ChunkIndex> stored,
                                  const PackStorage& storage, std::string& pack_ids) {
  std::map<std::string, std::string> ids = ids_by_pack_name(base);
  const auto upload = [&](const std::string& name, const std::string& pack) {
    ids[name] = pack_id(pack);
    return storage.put(ids[name], pack);
  };
  ChunkIndex reusable = reusable_chunks(std::move(stored), base, storage);
  std::map<std::string, uint32_t> numbers;
  for (uint32_t number = 0; number < reusable.packs.size(); ++number) numbers[reusable.packs[number].name] = number;
  backup::PackWriter writer("new", std::move(reusable), upload, kFullPeerPack);
  TRY(write([&](std::string_view bytes) { return writer.add(bytes); }));
  ChunkIndex index = TRY(writer.finish());
  keep_pack_numbers(index, numbers);
  for (ChunkIndex::Pack& pack : index.packs) {
    pack_ids += ids[pack.name];
    pack.name = name_of_peer_pack(ids[pack.name]);
  }
  return index;
}

Status write_volume_index(const ChunkIndex& index, const backup::Sink& out) {
  for (const archive::Source more = index.encoded();;) {
    const std::string_view piece = TRY(more());
    if (piece.empty()) return {};
    TRY(out(piece));
  }
}

}  // namespace

std::string claim_of_part(const Json& part) { return json::str(part, "namespace") + "/" + json::str(part, "claim"); }

bool is_packed(const Json& part) { return json::str(part, "stamp").starts_with(kPackedStamp); }

std::string files_stamp_of(const Json& part) {
  return json::str(part, "stamp").substr(is_packed(part) ? kPackedStamp.size() : 0);
}

std::string content_digest(const Json& part) { return pack_id(json::str(part, is_packed(part) ? "index" : "chunks")); }

std::string version_notice() {
  return archive::tar_header({.name = "/INSTALL A NEWER VERSION OF SKERRY TO RESTORE THIS BACKUP"});
}

Result<PackedVolume> write_packed(const WriteStream& tar, const Json& base, const PackStorage& storage) {
  PackedVolume packed;
  const ChunkIndex index =
      TRY(store_in_packs(tar, base, fetch_volume_index(base, storage.fetch), storage, packed.pack_ids));
  const WriteStream encode = [&](const backup::Sink& out) { return write_volume_index(index, out); };
  const ChunkIndex root = TRY(store_in_packs(encode, base, root_index_of(base), storage, packed.pack_ids));
  TRY(write_volume_index(root, [&](std::string_view piece) {
    packed.index += piece;
    return Status();
  }));
  packed.index = base64_encode(packed.index);
  return packed;
}

Result<archive::Source> read_packed(const Json& part, const FetchObject& fetch) {
  ChunkIndex index = TRY(fetch_volume_index(part, fetch));
  return backup::read_chunks(std::move(index), cached_pack_reader(part, fetch));
}

Json portable_volumes(const Json& parts, const std::string& secret) {
  Json volumes = Json::object();
  for (const auto& part : json::object_or_empty(parts).items()) {
    if (!is_volume_key(part.key()) || !part.value().is_object()) continue;
    Json& volume = volumes[part.key()] = part.value();
    if (is_packed(volume) || !volume.contains("stamp")) continue;
    volume.erase("stamp");  // So it is copied again if possible.
    volume["secret"] = base64_encode(secret);
  }
  return volumes;
}

}  // namespace skerry::estate

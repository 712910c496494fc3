#include "ops/backup/incremental/verifier.h"

#include <algorithm>

#include "ops/backup/incremental/packs.h"

namespace skerry::backup {

Result<std::string> Verifier::find_damage(const std::string& name) {
  const Status checked = check_backup(name);
  if (checked) {
    if (TRY(store_.has_object(store_.mark_key(name)))) (void)store_.repository_.remove(store_.mark_key(name));
    return std::string();
  }
  // It is not marked, because it may be intact.
  if (checked.error().is(Reason::kBadRequest))
    return std::string("it has another s3-passphrase, or its first bytes are damaged");
  if (!checked.error().is(Reason::kInvalid)) return checked.error();
  if (!store_.has_object(store_.index_key(name)).value_or(true))
    return Error(Reason::kNotFound, name + " was deleted during its verification");
  mark(name, checked.error());
  return checked.error().message;
}

Status Verifier::check_backup(const std::string& name) {
  const archive::Source stored = TRY(store_.repository_.get(store_.index_key(name)));
  archive::Portions text([&] { return stored(); });
  if (TRY(text.take(kIndexMark.size())) != kIndexMark) {
    if (name != just_uploaded_) (void)TRY(archive::drain(stored));
    return {};
  }
  ChunkIndex index = TRY(ChunkIndex::decode(text));
  if (const Status repaired = store_.repair_references(name, index); !repaired)
    warn_("cannot repair the list of the packs that " + name + " needs: " + repaired.error().message);
  return check_packs(std::move(index));
}

// It continues after a damaged pack, so that one more backup replaces all of them.
Status Verifier::check_packs(ChunkIndex index) {
  std::erase_if(index.chunks, [&](const ChunkIndex::Chunk& chunk) {
    return std::ranges::binary_search(intact_[index.packs[chunk.pack].name], chunk.offset);
  });
  std::ranges::sort(index.chunks, {},
                    [](const ChunkIndex::Chunk& chunk) { return std::pair(chunk.pack, chunk.offset); });
  index.chunks.erase(std::unique(index.chunks.begin(), index.chunks.end()), index.chunks.end());
  Status result;
  for (auto first = index.chunks.begin(), end = first; first != index.chunks.end(); first = end) {
    end = std::ranges::upper_bound(index.chunks, first->pack, {}, &ChunkIndex::Chunk::pack);
    const ChunkIndex::Pack& pack = index.packs[first->pack];
    if (backup_of_pack(pack.name) == just_uploaded_) continue;
    Status checked = check_pack(pack, {first, end});
    if (checked) continue;
    if (!checked.error().is(Reason::kInvalid)) return result ? checked : result;
    mark(pack.name, checked.error());
    result = std::move(checked);
  }
  return result;
}

Status Verifier::check_pack(const ChunkIndex::Pack& pack, std::span<const ChunkIndex::Chunk> chunks) {
  const uint32_t offset = chunks.front().offset;
  const auto range = store_.repository_.get_range(store_.chunks_ + pack.name, offset,
                                                  chunks.back().offset + chunks.back().bytes - offset);
  if (!range)
    return range.error().is(Reason::kNotFound) ? Error(Reason::kInvalid, pack.name + " is missing") : range.error();
  std::vector<uint32_t>& intact = intact_[pack.name];
  Status result;
  for (const ChunkIndex::Chunk& chunk : chunks) {
    if (const auto plain = open_chunk(pack, chunk, *range, offset)) intact.push_back(chunk.offset);
    else result = plain.error();
  }
  std::ranges::sort(intact);
  return result;
}

void Verifier::mark(const std::string& backup_or_pack, const Error& damage) {
  if (const Status marked = store_.repository_.put_as_is(store_.mark_key(backup_or_pack), damage.message + "\n");
      !marked)
    warn_("cannot mark " + backup_or_pack +
          " as damaged, so later backups may reuse its data: " + marked.error().message);
}

}  // namespace skerry::backup

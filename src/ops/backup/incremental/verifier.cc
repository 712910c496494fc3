#include "ops/backup/incremental/verifier.h"

#include <algorithm>
#include <utility>

#include "ops/backup/incremental/packs.h"

namespace skerry::backup {
namespace {

// A refusal, as at a download cap, says nothing about the object.
bool is_refused_download(const Error& error) {
  return error.code == 403 || error.code == 429 || error.code == kRepositoryFull;
}

}  // namespace

Result<std::string> Verifier::find_damage(const std::string& name) {
  const Status checked = check_backup(name);
  if (checked) {
    if (TRY(store_.has_object(store_.mark_key(name)))) (void)store_.repository_.remove(store_.mark_key(name));
    return std::string();
  }
  // It is not marked, because it may be intact.
  if (checked.error().is(Reason::kBadRequest))
    return std::string(
        "it has another s3-passphrase, or its first bytes are damaged. If its server had no passphrase, "
        "pass the token that it had then as --token");
  const bool is_damaged = checked.error().is(Reason::kInvalid) || (checked.error().is(Reason::kServiceUnavailable) &&
                                                                   store_.is_unreadable(store_.index_key(name)));
  if (!is_damaged || is_refused_download(checked.error())) return checked.error();
  if (!store_.has_object(store_.index_key(name)).value_or(true))
    return Error(Reason::kNotFound, name + " was deleted during its verification");
  mark(name, checked.error());
  return checked.error().message;
}

Status Verifier::check_backup(const std::string& name) {
  const bool resumes = std::exchange(resumes_, false);
  TRY(check_allowance());
  const archive::Source stored = TRY(store_.repository_.get(store_.index_key(name)));
  archive::Portions text([&] { return stored(); });
  if (TRY(text.take(kIndexMark.size())) != kIndexMark) {
    if (name != just_uploaded_) downloaded_bytes_ += TRY(archive::drain(stored));
    return {};
  }
  ChunkIndex index = TRY(ChunkIndex::decode(text));
  if (const Status repaired = store_.repair_references(name, index); !repaired)
    warn_("cannot repair the list of the packs that " + name + " needs: " + repaired.error().message);
  PackRange all;
  return resumes ? check_resumably(std::move(index)) : check_packs(index, all);
}

Status Verifier::check_allowance() const {
  const auto pause = downloaded_bytes_ < kLongDownloadBytes ? std::nullopt : store_.repository_.upload_pause();
  return pause ? Error(Reason::kTooManyRequests, "it continues later, because " + pause->message) : Status();
}

Status Verifier::check_resumably(ChunkIndex index) {
  constexpr uint64_t kLongestRange = 2048;
  const std::string key = store_.chunks_ + "verified-up-to";
  const Result<std::string> stored = store_.repository_.get_range(key, 0, kLongestRange);
  const std::string text = stored.value_or("");
  PackRange range{text.substr(0, text.find(' ')), text.substr(text.find(' ') + 1)};
  if (backup_of_pack(range.after).empty() || backup_of_pack(range.last).empty() || range.after >= range.last)
    range = {};
  Status checked = check_packs(index, range);
  // A repository that is too full to note the pause can be pruned only after this pass.
  while (!checked && checked.error().is(Reason::kTooManyRequests)) {
    const Status noted = store_.repository_.put_as_is(key, range.after + " " + range.last);
    if (noted) break;
    if (noted.error().code != kRepositoryFull) return noted.error();
    downloaded_bytes_ = 0;
    checked = check_packs(index, range);
  }
  if (checked && (stored || !stored.error().is(Reason::kNotFound))) TRY(store_.repository_.remove(key));
  return checked;
}

// Checks them in the order of their names, and narrows the range. It continues after a damaged pack, so that one more
// backup replaces all of them.
Status Verifier::check_packs(ChunkIndex& index, PackRange& range) {
  std::erase_if(index.chunks, [&](const ChunkIndex::Chunk& chunk) {
    return std::ranges::binary_search(intact_[index.packs[chunk.pack].name], chunk.offset);
  });
  std::ranges::sort(index.chunks, {},
                    [](const ChunkIndex::Chunk& chunk) { return std::pair(chunk.pack, chunk.offset); });
  index.chunks.erase(std::unique(index.chunks.begin(), index.chunks.end()), index.chunks.end());
  std::map<std::string, std::span<const ChunkIndex::Chunk>> by_pack;
  for (auto first = index.chunks.begin(), end = first; first != index.chunks.end(); first = end) {
    end = std::ranges::upper_bound(index.chunks, first->pack, {}, &ChunkIndex::Chunk::pack);
    const std::string& name = index.packs[first->pack].name;
    if (backup_of_pack(name) != just_uploaded_ && name > range.after && (range.last.empty() || name <= range.last))
      by_pack[name] = {first, end};
  }
  if (!by_pack.empty()) range.last = by_pack.rbegin()->first;
  constexpr int kMostUnreadablePacks = 8;
  Status result;
  for (const auto& [name, chunks] : by_pack) {
    const ChunkIndex::Pack& pack = index.packs[chunks.front().pack];
    Status checked = check_allowance();
    if (!checked) return result ? checked : result;
    checked = check_pack(pack, chunks);
    if (checked) range.after = name;
    if (checked) continue;
    const bool is_damaged = checked.error().is(Reason::kInvalid);
    // On a bad link, every pack would seem unreadable.
    if (!is_damaged && (is_refused_download(checked.error()) || ++unreadable_packs_ > kMostUnreadablePacks ||
                        !store_.is_unreadable(store_.chunks_ + name)))
      return result ? checked : result;
    mark(name, checked.error());
    result = Error(Reason::kInvalid, checked.error().message);
  }
  return result;
}

Status Verifier::check_pack(const ChunkIndex::Pack& pack, std::span<const ChunkIndex::Chunk> chunks) {
  const uint32_t offset = chunks.front().offset;
  const auto range = store_.repository_.get_range(store_.chunks_ + pack.name, offset,
                                                  chunks.back().offset + chunks.back().bytes - offset);
  if (!range)
    return range.error().is(Reason::kNotFound) ? Error(Reason::kInvalid, pack.name + " is missing") : range.error();
  downloaded_bytes_ += range->size();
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

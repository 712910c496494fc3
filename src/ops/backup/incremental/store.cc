#include "ops/backup/incremental/store.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "lib/os/fd.h"
#include "ops/backup/incremental/packs.h"
#include "ops/backup/schedules/stored.h"

namespace skerry::backup {
namespace {

constexpr std::string_view kRefsSuffix = ".refs", kPackSuffix = ".pack", kMarkSuffix = ".damaged",
                           kSizesSuffix = ".sizes", kPausedSuffix = ".paused", kReturnSuffix = ".returned";
// Below this, the requests for an incremental backup would cost about as much as they save.
constexpr int64_t kSmallestChunkedBackup = 256 << 10;
constexpr size_t kChunkedAtOnce = 256 << 10;
constexpr uint64_t kLargestReferences = 64 << 20;
constexpr int64_t kAbandonedAfterS = 7 * 24 * 3600;

std::string backup_of_references(const std::string& file) {
  return file.ends_with(kRefsSuffix) ? file.substr(0, file.size() - kRefsSuffix.size()) : "";
}

std::string subject_of_mark(const std::string& file) {
  return file.ends_with(kMarkSuffix) ? file.substr(0, file.size() - kMarkSuffix.size()) : "";
}

std::map<std::string, uint64_t> without_damaged(const std::map<std::string, uint64_t>& files) {
  std::map<std::string, uint64_t> intact = files;
  for (const auto& [file, bytes] : files) intact.erase(subject_of_mark(file));
  return intact;
}

std::set<std::string> packs_of_others(const std::string& backup, const ChunkIndex& index) {
  std::set<std::string> packs;
  for (const ChunkIndex::Pack& pack : index.packs)
    if (backup_of_pack(pack.name) != backup) packs.insert(pack.name);
  return packs;
}

// Whether pruning deletes a pack, a list of sizes or a mark.
bool is_unused_file(const std::string& file, const std::vector<std::string>& deleted,
                    const std::set<std::string>& alive, const std::set<std::string>& needed) {
  for (const std::string_view suffix : {kSizesSuffix, kPausedSuffix})
    if (file.ends_with(suffix)) return !alive.contains(file.substr(0, file.size() - suffix.size()));
  if (file.ends_with(kReturnSuffix))
    return std::ranges::count(deleted, file.substr(0, file.size() - kReturnSuffix.size())) > 0;
  const std::string subject = file.ends_with(kMarkSuffix) ? subject_of_mark(file) : file;
  if (!subject.ends_with(kPackSuffix)) return std::ranges::count(deleted, subject) > 0;
  return !alive.contains(backup_of_pack(subject)) && !needed.contains(subject);
}

// What is left in `portions`, after `first`.
archive::Source rejoined(std::string first, const std::shared_ptr<archive::Portions>& portions) {
  const archive::Source rest = [portions, piece = std::string()]() mutable -> Result<std::string_view> {
    piece = TRY(portions->take(kChunkedAtOnce));
    return std::string_view(piece);
  };
  return archive::one_after_another({archive::text_source(std::move(first)), rest});
}

Result<ChunkIndex> download_index(Repository& repository, const std::string& key) {
  archive::Portions text(TRY(repository.get(key)));
  if (TRY(text.take(kIndexMark.size())) != kIndexMark) return Error(Reason::kInvalid, key + " is not an index");
  return ChunkIndex::decode(text);
}

// `stored` is an index, or is the tar itself.
Result<archive::Source> tar_of_stored(archive::Source stored, ReadPack read) {
  const auto portions = std::make_shared<archive::Portions>(std::move(stored));
  std::string first = TRY(portions->take(kIndexMark.size()));
  if (first != kIndexMark) return rejoined(std::move(first), portions);
  ChunkIndex index = TRY(ChunkIndex::decode(*portions));
  return read_chunks(std::move(index), std::move(read));
}

}  // namespace

// The name of a backup that no schedule has made is "<namespace>-<time>-<suffix>".
std::string namespace_of_backup(const std::string& name) {
  const auto scheduled = StoredBackup::parse(name);
  return scheduled ? scheduled->ns : name.substr(0, name.rfind('-', name.rfind('-') - 1));
}

Result<archive::Source> open_downloaded_backup(archive::Source unsealed, const std::string& path) {
  const auto read = [chunks = path.substr(0, path.rfind('/') + 1).append(kChunksFolder)](
                        const std::string& pack, uint64_t offset, uint64_t bytes) -> Result<std::string> {
    const std::string name = chunks + namespace_of_backup(backup_of_pack(pack)) + "/" + pack;
    const os::Fd file(::open(name.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file && errno == ENOENT)
      return Error(Reason::kInvalid,
                   "the backup is incremental and needs " + name + ": copy the bucket's whole folder");
    if (!file || ::lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0)
      return errno_error("read " + name, errno);
    return archive::Portions(archive::descriptor_source(file.get())).take(static_cast<size_t>(bytes));
  };
  return tar_of_stored(std::move(unsealed), read);
}

std::string backup_of_pack(std::string_view file) {
  if (!file.ends_with(kPackSuffix)) return "";
  file.remove_suffix(kPackSuffix.size());
  return std::string(file.substr(0, file.rfind('.')));
}

std::string BackupStore::index_key(const std::string& name) const { return folder_ + name + std::string(kSealedTar); }

Result<BackupStore::Sizes> BackupStore::list_chunks_folder() {
  const std::vector<Repository::Entry> entries = TRY(repository_.list(chunks_));
  Sizes sizes;
  for (const Repository::Entry& entry : entries) sizes[entry.name.substr(chunks_.size())] = entry.bytes;
  return sizes;
}

std::string BackupStore::references_key(const std::string& name) const {
  return chunks_ + name + std::string(kRefsSuffix);
}

std::string BackupStore::sizes_key(const std::string& name) const { return chunks_ + name + std::string(kSizesSuffix); }

std::string BackupStore::paused_key(const std::string& name) const {
  return chunks_ + name + std::string(kPausedSuffix);
}

std::string BackupStore::mark_key(const std::string& backup_or_pack) const {
  return chunks_ + backup_or_pack + std::string(kMarkSuffix);
}

Status BackupStore::note_return(const std::string& newest, const std::string& restored) {
  const std::string key = chunks_ + newest + std::string(kReturnSuffix);
  if (restored != newest) return repository_.put_as_is(key, restored);
  return TRY(has_object(key)) ? repository_.remove(key) : Status();
}

Result<std::string> BackupStore::returned_to(const std::string& newest) {
  constexpr uint64_t kLongestName = 1024;
  const std::string key = chunks_ + newest + std::string(kReturnSuffix);
  Result<std::string> name = repository_.get_range(key, 0, kLongestName);
  if (!name && !name.error().is(Reason::kNotFound) && is_unreadable(key)) name.error().reason = Reason::kInvalid;
  return !name && name.error().is(Reason::kNotFound) ? std::string() : name;
}

Result<BackupStore::Survey> BackupStore::survey() {
  const Sizes files = TRY(list_chunks_folder());
  Survey found;
  for (const auto& [file, bytes] : files) {
    found.bytes += bytes;
    if (file.ends_with(kMarkSuffix)) found.damaged.insert(subject_of_mark(file));
  }
  return found;
}

// It does not list, because an object that a listing omits must not count as deleted.
Result<bool> BackupStore::has_object(const std::string& key) {
  const auto first = repository_.get_range(key, 0, 1);
  if (!first && !first.error().is(Reason::kNotFound)) return first.error();
  return static_cast<bool>(first);
}

// After a read has failed: whether the object is to blame, and not the connection. A server that finds its own disk
// damaged, such as MinIO, breaks the transfer off or reports that it is busy.
bool BackupStore::is_unreadable(const std::string& key) {
  constexpr uint64_t kReadAtOnce = 5 << 20;
  if (!repository_.list(key)) return false;
  for (uint64_t offset = 0;; offset += kReadAtOnce) {
    const Result<std::string> range = repository_.get_range(key, offset, kReadAtOnce);
    if (!range) return !range.error().is(Reason::kNotFound) && repository_.list(key).has_value();
    if (range->size() < kReadAtOnce) return false;
  }
}

Result<bool> BackupStore::lacks_packs(const std::string& name) {
  const Result<ChunkIndex> index = download_index(repository_, index_key(name));
  if (!index && index.error().is(Reason::kInvalid)) return false;  // It is a tar.
  if (!index) return index.error();
  Sizes present = without_damaged(TRY(list_chunks_folder()));
  return std::ranges::any_of(index->packs,
                             [&](const ChunkIndex::Pack& pack) { return present[pack.name] < pack.bytes; });
}

Result<bool> BackupStore::can_remove(const std::string& name) {
  return !TRY(repository_.list(index_key(name))).empty() || TRY(has_object(references_key(name)));
}

Result<PackReferences> BackupStore::read_references(const std::string& file, uint64_t bytes) {
  // It may have been replaced since it was listed, by a shorter one.
  const std::string text = TRY(repository_.get_range(chunks_ + file, 0, std::min(bytes, kLargestReferences)));
  auto references = PackReferences::decode(text);
  if (references) return references;
  return Error(Reason::kInvalid, chunks_ + file + " is damaged: run `skerry backup verify`, or delete that backup");
}

Status BackupStore::repair_references(const std::string& name, const ChunkIndex& index) {
  PackReferences right{.packs = packs_of_others(name, index)};
  const auto stored = read_references(name + std::string(kRefsSuffix), kLargestReferences);
  if (stored && std::ranges::includes(stored->packs, right.packs)) return {};
  if (!stored && !stored.error().is(Reason::kNotFound) && !stored.error().is(Reason::kInvalid) &&
      !is_unreadable(references_key(name)))
    return stored.error();
  if (stored) right.sequence = stored->sequence;
  return repository_.put_as_is(references_key(name), right.encoded());
}

// Stores the refs of the new backup, and returns the chunks that it may reuse.
Result<ChunkIndex> BackupStore::begin(const std::string& name, PackReferences& own) {
  const Sizes present = without_damaged(TRY(list_chunks_folder()));
  std::map<int64_t, std::string, std::greater<>> earlier;
  for (const auto& [file, bytes] : present) {
    if (file.ends_with(kPausedSuffix)) paused_.push_back(file.substr(0, file.size() - kPausedSuffix.size()));
    if (backup_of_references(file).empty()) continue;
    if (const auto references = read_references(file, bytes))
      earlier[references->sequence] = backup_of_references(file);
    else if (references.error().is(Reason::kServiceUnavailable) && !is_unreadable(chunks_ + file))
      return references.error();
  }
  own.sequence = earlier.empty() ? 1 : earlier.begin()->first + 1;
  own.begun_s = clock_.now().time_since_epoch() / seconds(1);
  ChunkIndex base;
  std::string base_key;
  for (const auto& [sequence, candidate] : earlier) {
    // One that is unfinished, damaged or of another passphrase is passed over.
    const std::string key = std::ranges::count(paused_, candidate) > 0 ? paused_key(candidate) : index_key(candidate);
    auto index = download_index(repository_, key);
    if (!index && index.error().is(Reason::kServiceUnavailable) && !is_unreadable(key)) return index.error();
    if (!index) continue;
    // Without them, nodes send all their data, but it is still not uploaded again.
    if (auto sizes = repository_.get(sizes_key(candidate))) (void)index->decode_sizes(std::move(*sizes));
    base = worth_reusing(std::move(*index), present);
    base_key = key;
    break;
  }
  for (const ChunkIndex::Chunk& chunk : base.chunks) own.packs.insert(base.packs[chunk.pack].name);
  TRY(repository_.put_as_is(references_key(name), own.encoded()));
  if (!base_key.empty() && !TRY(has_object(base_key))) return ChunkIndex{};
  return base;
}

Status BackupStore::put_chunks(const std::string& name, const BackupTar& tar, bool& is_paused) {
  PackReferences own;
  ChunkIndex base = TRY(begin(name, own));
  if (TRY(repository_.expires(references_key(name)))) {
    TRY(repository_.remove(references_key(name)));
    return repository_.put(index_key(name), tar.whole(), tar.bytes());
  }
  // The first pack is always sent, so that each attempt makes progress, and so is the last.
  bool may_pause = false;
  std::optional<UplinkWait> pause;
  PackWriter writer(name, std::move(base), [&](const std::string& pack, const std::string& bytes) -> Status {
    if (std::exchange(may_pause, true)) pause = repository_.upload_pause();
    if (pause) return Error(Reason::kTooManyRequests, "its upload continues later, because " + pause->message);
    return repository_.put_as_is(chunks_ + pack, bytes);
  });
  Status written = tar.write_to(writer);
  if (written) written = writer.end_chunk();
  if (pause) {
    const ChunkIndex uploaded = writer.abandon();
    TRY(repository_.put(sizes_key(name), archive::text_source(uploaded.encoded_sizes())));
    TRY(repository_.put(paused_key(name), uploaded.encoded()));
    is_paused = true;
  }
  if (!written) return written;
  may_pause = false;
  const ChunkIndex index = TRY(writer.finish());
  TRY(repository_.put(sizes_key(name), archive::text_source(index.encoded_sizes())));
  own.packs = packs_of_others(name, index);
  own.begun_s = std::max(own.begun_s, clock_.now().time_since_epoch() / seconds(1));
  TRY(repository_.put_as_is(references_key(name), own.encoded()));
  // A lifecycle rule of the bucket, or a pruner with a wrong clock, may have deleted some.
  const Sizes present = without_damaged(TRY(list_chunks_folder()));
  for (const ChunkIndex::Pack& pack : index.packs)
    if (!present.contains(pack.name))
      return internal_error(chunks_ + pack.name + " was deleted or damaged during the backup");
  return repository_.put(index_key(name), index.encoded());
}

Status BackupStore::put(const std::string& name, const BackupTar& tar) {
  TRY(repository_.check_passphrase());
  paused_.clear();
  if (tar.bytes() < kSmallestChunkedBackup) {
    TRY(repository_.put(index_key(name), tar.whole()));
    for (const auto& [file, bytes] : list_chunks_folder().value_or(Sizes()))
      if (file.ends_with(kPausedSuffix)) paused_.push_back(file.substr(0, file.size() - kPausedSuffix.size()));
    (void)remove_paused();
    return {};
  }
  bool is_paused = false;
  Status stored = put_chunks(name, tar, is_paused);
  std::erase(paused_, name);
  if (stored || is_paused) (void)remove_paused();
  else (void)remove({name});
  return stored;
}

Status BackupStore::remove_paused() {
  std::vector<std::string> unfinished;
  for (const std::string& name : paused_) {
    TRY(repository_.remove(paused_key(name)));
    if (!TRY(has_object(index_key(name)))) unfinished.push_back(name);
  }
  return unfinished.empty() ? Status() : remove(unfinished);
}

Result<archive::Source> BackupStore::get(const std::string& name) {
  const auto read = [&repository = repository_, folder = chunks_](const std::string& pack, uint64_t offset,
                                                                  uint64_t bytes) -> Result<std::string> {
    auto range = repository.get_range(folder + pack, offset, bytes);
    if (range || !range.error().is(Reason::kNotFound)) return range;
    return Error(Reason::kInvalid,
                 "the " + repository.kind() + " no longer has " + folder + pack + ", which the backup needs");
  };
  archive::Source stored = TRY(repository_.get(index_key(name)));
  return tar_of_stored(std::move(stored), read);
}

// Finds them by their packs. Every incremental backup stores one, because its tar contains the time.
Status BackupStore::add_backups_without_references(const Sizes& files, std::set<std::string>& alive,
                                                   std::set<std::string>& needed) {
  std::map<std::string, std::string> doubtful;  // By the key of their index.
  for (const auto& [file, bytes] : files)
    if (const std::string backup = backup_of_pack(file); !backup.empty() && !alive.contains(backup))
      doubtful[index_key(backup)] = backup;
  if (doubtful.empty()) return {};
  const std::vector<Repository::Entry> entries =
      TRY(repository_.list(folder_ + namespace_of_backup(doubtful.begin()->second)));
  for (const Repository::Entry& entry : entries) {
    const auto found = doubtful.find(entry.name);
    if (found == doubtful.end()) continue;
    const auto index = download_index(repository_, entry.name);
    if (!index && index.error().is(Reason::kNotFound)) continue;
    if (!index)
      return Error(index.error().reason, "no data is pruned, because " + references_key(found->second) +
                                             " is missing and that backup cannot be read: " + index.error().message);
    alive.insert(found->second);
    for (const ChunkIndex::Pack& pack : index->packs) needed.insert(pack.name);
  }
  return {};
}

Status BackupStore::remove(const std::vector<std::string>& names) {
  for (const std::string& name : names) TRY(repository_.remove(index_key(name)));
  const Sizes before = TRY(list_chunks_folder());
  if (before.empty()) return {};
  Sizes after = TRY(list_chunks_folder());
  after.insert(before.begin(), before.end());
  const int64_t now_s = clock_.now().time_since_epoch() / seconds(1);
  std::set<std::string> alive, needed;
  std::vector<std::string> dead;
  for (const auto& [file, bytes] : after) {
    const std::string backup = backup_of_references(file);
    if (backup.empty()) continue;
    if (std::ranges::count(names, backup) == 0) {
      auto references = read_references(file, bytes);
      if (!references && references.error().is(Reason::kNotFound)) continue;
      if (!references) return references.error();
      if (now_s - references->begun_s < kAbandonedAfterS || after.contains(backup + std::string(kPausedSuffix)) ||
          TRY(has_object(index_key(backup)))) {
        alive.insert(backup);
        needed.merge(references->packs);
        continue;
      }
    }
    dead.push_back(backup);
  }
  TRY(add_backups_without_references(before, alive, needed));
  // A mark sorts after its pack, so it is deleted later.
  for (const auto& [file, bytes] : before)
    if (is_unused_file(file, names, alive, needed)) TRY(repository_.remove(chunks_ + file));
  // They go last, so that an interrupted removal can be repeated.
  for (const std::string& backup : dead) TRY(repository_.remove(references_key(backup)));
  return {};
}

}  // namespace skerry::backup

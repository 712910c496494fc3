// Verifier: reads backups of one namespace from their repository, and authenticates every chunk.
//
// It marks damaged packs in the repository, so that the next backup uploads their data again, and it marks the backups
// that need them. A pack that the repository cannot return counts as damaged.
// It rewrites lost or damaged refs. It never changes or deletes data.
//
// A chunk that several backups share is downloaded once. That takes four bytes of memory for each chunk.
#pragma once

#include <functional>
#include <span>

#include "ops/backup/incremental/store.h"

namespace skerry::backup {

// A verification may download this much although the uplink allowance has ended.
inline constexpr uint64_t kLongDownloadBytes = 16 << 20;

class Verifier {
 public:
  // `warn` reports what could not be written, for example with read-only keys.
  Verifier(BackupStore store, std::function<void(const std::string&)> warn)
      : store_(std::move(store)), warn_(std::move(warn)) {}

  // The backup has just been uploaded and read back, so only what it shares with earlier ones has to be read.
  void skip_upload_of(const std::string& name) { just_uploaded_ = name; }
  // The next backup to be verified is the newest, and continues where that of an earlier one was paused. Of the packs
  // before that, it can need only chunks that the earlier one needed. Later uploads have been read back.
  void resume_paused() { resumes_ = true; }
  // Returns why the backup cannot be restored, or an empty text if it can. After an error, that is unknown.
  // NotFound means that there is no such backup, and TooManyRequests that Repository::upload_pause() has stopped it.
  Result<std::string> find_damage(const std::string& name);

 private:
  struct PackRange {
    std::string after{}, last{};  // Names. Without `last`, it has no end.
  };
  Status check_backup(const std::string& name);
  Status check_resumably(ChunkIndex index);
  Status check_packs(ChunkIndex& index, PackRange& range);
  Status check_allowance() const;
  Status check_pack(const ChunkIndex::Pack& pack, std::span<const ChunkIndex::Chunk> chunks);
  void mark(const std::string& backup_or_pack, const Error& damage);

  BackupStore store_;
  const std::function<void(const std::string&)> warn_;
  std::string just_uploaded_;
  int unreadable_packs_ = 0;
  bool resumes_ = false;
  uint64_t downloaded_bytes_ = 0;
  std::map<std::string, std::vector<uint32_t>> intact_;  // By pack, the sorted offsets of the chunks that have passed.
};

}  // namespace skerry::backup

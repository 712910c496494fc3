// BackupStore: the backups of one namespace in one folder of a repository, which share their common data.
//
//   <folder><backup>.tar.sealed              the index (index.h); or the tar, if it is small or of an earlier release
//   <folder>chunks/<ns>/<backup>.<n>.pack    the chunks that the backup before it did not have (packs.h)
//   <folder>chunks/<ns>/<backup>.refs        which packs of other backups it needs
//   <folder>chunks/<ns>/<backup>.sizes       the plain sizes of its chunks, which only save traffic (transfer.h)
//   <folder>chunks/<ns>/<backup>.paused      an index of what it had uploaded when the uplink allowance ended
//   <folder>chunks/<ns>/<name>.damaged       a mark on a backup or pack that has failed verification (verifier.h)
//   <folder>chunks/<ns>/<backup>.returned    the name of the backup that a user restored while this one was the newest
//   <folder>chunks/<ns>/verified-up-to       the range of packs that is left of a paused verification
//
// A backup exists once its index does, which is written last and deleted first. No index refers to another, so any
// backup can be deleted. A pack is deleted when its own backup has no refs and no other refs name it.
//
// There is no lock. A writer stores its refs before its packs, and before it checks that its base still exists.
// Pruning lists the refs after it has listed the packs and deleted the index. So it sees the refs of every writer that
// could need a pack. Refs without an index are those of a writer that is at work or has died, and are kept for a week.
// If a backup has lost its refs, pruning reads its index instead.
//
// Where a lifecycle rule expires objects, a backup is stored as a tar: it would outlive the packs of older ones.
#pragma once

#include <map>

#include "lib/base/clock.h"
#include "ops/backup/incremental/backup_tar.h"
#include "store/snapshots/repository.h"

namespace skerry::backup {

inline constexpr std::string_view kChunksFolder = "chunks/";

class BackupStore {
 public:
  // The repository outlives this, and the sources that it returns.
  BackupStore(Repository& repository, const Clock& clock, std::string folder, const std::string& ns)
      : repository_(repository),
        clock_(clock),
        folder_(std::move(folder)),
        chunks_(folder_ + std::string(kChunksFolder) + ns + "/") {}

  // Uploads what the latest backup lacks, and reads that back. After a failure, there is no such backup.
  // If it has failed because of Repository::upload_pause(), the next one reuses what it has uploaded.
  Status put(const std::string& name, const BackupTar& tar);
  Result<archive::Source> get(const std::string& name);
  // Whether the backup exists, or its removal was interrupted.
  Result<bool> can_remove(const std::string& name);
  // Deletes the backups, and then the packs that no backup needs.
  Status remove(const std::vector<std::string>& names);

  Status note_return(const std::string& newest, const std::string& restored);
  Result<std::string> returned_to(const std::string& newest);  // Empty if none is noted.

  struct Survey {
    uint64_t bytes = 0;             // Of all packs.
    std::set<std::string> damaged;  // The backups and packs that are marked.
  };
  Result<Survey> survey();
  // Whether a pack that the backup needs is gone, cut short or marked. It reads only the index.
  Result<bool> lacks_packs(const std::string& name);

 private:
  friend class Verifier;
  using Sizes = std::map<std::string, uint64_t>;
  std::string sizes_key(const std::string& name) const;
  std::string mark_key(const std::string& backup_or_pack) const;
  Status repair_references(const std::string& name, const ChunkIndex& index);
  std::string index_key(const std::string& name) const;
  std::string references_key(const std::string& name) const;
  Result<Sizes> list_chunks_folder();
  Result<bool> has_object(const std::string& key);
  bool is_unreadable(const std::string& key);
  Result<PackReferences> read_references(const std::string& file, uint64_t bytes);
  Result<ChunkIndex> begin(const std::string& name, PackReferences& own);
  std::string paused_key(const std::string& name) const;
  Status put_chunks(const std::string& name, const BackupTar& tar, bool& is_paused);
  Status remove_paused();
  Status add_backups_without_references(const Sizes& files, std::set<std::string>& alive,
                                        std::set<std::string>& needed);

  Repository& repository_;
  const Clock& clock_;
  const std::string folder_, chunks_;
  std::vector<std::string> paused_;  // The paused backups that begin() has found.
};

// The backup that has stored this pack; empty if `file` is not the name of a pack.
std::string backup_of_pack(std::string_view file);
std::string namespace_of_backup(const std::string& name);

// The tar of a backup in a copy of a bucket's folder. `unsealed` is the content of the file at `path`.
Result<archive::Source> open_downloaded_backup(archive::Source unsealed, const std::string& path);

}  // namespace skerry::backup

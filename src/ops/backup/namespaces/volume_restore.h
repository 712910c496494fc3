// VolumeRestore: fills the claims of a backup, so that it can be interrupted at any point and run again.
//
// A claim has the annotation kRestoring (kube/api/volume_data.h) from before its first byte is written until the whole
// backup has been read and found intact. Its node gives it to no pod meanwhile. Then kRestoredFrom takes its place, by
// which a later run knows that there is nothing left to do for it.
//
// A claim whose volume cannot be used, or whose data is to be replaced, gets a fresh one (staging_claim.h), also only
// after the whole backup has been read. A volume is filled directly only if its node finds no other data in it.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "ops/backup/namespaces/backups.h"
#include "ops/backup/namespaces/staging_claim.h"

namespace skerry::backup {

class VolumeRestore {
 public:
  // Creates the backup's claim of that name, with the annotation kRestoring.
  using CreateClaim = std::function<Status(const std::string& claim)>;
  // `contents` is the backup's backup.json, and `id` identifies it.
  VolumeRestore(Cluster& cluster, const BackupOptions& options, std::string ns, const Json& contents, std::string id)
      : cluster_(cluster), options_(options), ns_(std::move(ns)), contents_(contents), id_(std::move(id)) {}

  // Reads `backup` to its end. After a failure, the claims that this run created are deleted, except one that
  // may have to be enlarged.
  Status run(archive::TarReader& backup, const CreateClaim& create);
  size_t filled() const;
  size_t kept() const;                       // Volumes that an earlier run restored from this backup.
  std::vector<std::string> skipped() const;  // Claims that BackupOptions::keep_intact has left as they were.

 private:
  struct Target {
    std::string name{}, saved_on{};  // The claim, and its node when the backup was taken.
    int64_t saved_bytes = 0;
    std::string node{};            // Its node in this cluster, if it is bound.
    std::string acceptance{};      // The command that releases it, if only its node knows of an unfinished restore.
    bool unfinished = false;       // An earlier restore into it did not finish.
    bool preserved = false;        // Its files must not be deleted.
    bool restored_before = false;  // A restore of this backup into it has finished.
    bool created = false, annotated = false, written = false, kept = false;  // By this run.
    std::unique_ptr<StagingClaim> staging{};                                 // Null if the claim keeps its volume.
    const std::string& filled_claim() const { return staging ? staging->name() : name; }
    bool skipped() const { return kept && !restored_before; }
  };
  Status restore(archive::TarReader& backup, const CreateClaim& create);
  Status check_room_for_replacements();
  Result<Json> read_claim(const std::string& name, const Json& pods);
  Status prepare(Target& target, const Json& pods, const CreateClaim& create);
  Status release_unchanged(const Json& claim);
  Status stage(Target& target, const Json& claim, const Json& pods, bool is_needed);
  Status make_holders(std::list<Holder>& holders);
  Status fill(Target& target, Holder& holder, archive::TarReader& backup);
  Status annotate(const std::string& claim, const Json& annotations);
  void undo();

  Cluster& cluster_;
  const BackupOptions& options_;
  const std::string ns_;
  const Json& contents_;
  const std::string id_;
  std::vector<Target> targets_;
};

}  // namespace skerry::backup

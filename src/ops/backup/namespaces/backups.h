// Backups of a namespace: its objects, and the files of its volumes of local-path, as they were at one moment.
//
// A backup is a tar: "backup.json" ({format, namespace, taken, objects, volumes: [{claim, node, bytes}], leftOut,
// releases}), then "volumes/<claim>.tar" for each. Whoever reads one trusts nothing of it: all it can do is ask, as the
// user, for objects in the one namespace.
#pragma once

#include "lib/archive/tar_reader.h"
#include "ops/backup/namespaces/holder.h"
#include "ops/backup/namespaces/hook_policy.h"

namespace skerry::backup {

inline constexpr int kBackupFormat = 1;
inline constexpr int64_t kLargestContents = 128 << 20;  // of backup.json

// What a restore does with a usable volume whose claim the caller has marked as being restored.
enum class Replacement {
  kNone,       // It fails if the volume has files.
  kSwap,       // The claim gets a fresh volume. This needs the right to patch PersistentVolumes.
  kOverwrite,  // The volume is emptied first, unless the mark preserves it (kube/api/volume_recovery.h).
};

struct BackupOptions {
  std::string ns;             // restoring: empty for the one that it was taken of
  milliseconds freeze_limit;  // 0: pods are not frozen
  milliseconds patience;      // with holders
  Tell tell;
  std::string scratch_directory{};  // creating: where the objects are kept until they are written
  bool keep_intact = false;         // restoring: a volume that has files or a pod is skipped, and is no error
  bool replaces_volumes = false;    // restoring: every claim gets a fresh volume, and the old one is retained
  Json holder_annotations{};        // creating
  bool skips_lost_volumes = false;  // creating: a claim that lacks its data is left out, and is no error
  Replacement replacement = Replacement::kNone;
  bool skips_refused_objects = false;  // restoring: an object that cannot be created is reported, and is no error
  // Restoring: if set, only these objects are created, besides the claims of the backup's volumes.
  std::function<bool(const Json& object, const Json& contents)> selects{};
  // Creating: returns `releases`, while the pods are frozen. May be null.
  std::function<Result<Json>()> save_releases{};
  // Restoring: gets backup.json when the volumes and objects are restored. May be null.
  std::function<Status(const Json& contents)> restore_releases{};
  // Restoring: gets backup.json to record what the namespace lacks of it. The last call counts. May be null.
  std::function<Status(const Json& contents)> review{};
  // Restoring: gets backup.json and the namespace when the volumes are filled, but no workload exists yet. May be null.
  std::function<Status(const Json& contents, const std::string& ns)> before_objects{};
  HookPolicy hooks = HookPolicy::kSkip;
  bool shows_hook_output = false;  // Not in a schedule's status, which users without the right to exec can read.
};

struct CreatedBackup {
  std::string summary{};
  std::vector<std::string> claims_left_out{};  // As in coverage.h, without those of ephemeral volumes.
};

// `keep` is given the tar when the pods are thawed again.
Result<CreatedBackup> create_backup(Cluster& cluster, const BackupOptions& options,
                                    const std::function<Status(const BackupTar&)>& keep);

// The backup.json that a backup begins with.
Result<Json> read_contents(archive::TarReader& backup);
// The value of kRestoredFrom on the claims that are restored from that backup.
std::string id_of_backup(const Json& contents);
// Reads the rest of a backup, and checks that it has exactly the volumes that `contents` declares.
Status verify_volumes(archive::TarReader& backup, const Json& contents);
// The kinds and the data that the backup lacks, as clauses that begin with "; ". Empty if it lacks nothing.
std::string left_out_of(const Json& contents);
// Nothing that is there is changed. Nothing but namespace and claims is made before all has been read, and found whole.
// A run that was interrupted is completed by the next.
Result<std::string> restore_backup(Cluster& cluster, const BackupOptions& options, archive::Source tar);

}  // namespace skerry::backup

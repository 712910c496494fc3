// StagingClaim: the claim whose fresh volume a restore fills in place of the real claim's volume. The server
// then swaps the volumes (control/controllers/storage/volume_swap.h).
#pragma once

#include <string>

#include "ops/backup/namespaces/backups.h"

namespace skerry::backup {

class StagingClaim {
 public:
  // `claim` is the real claim, and `id` identifies the backup.
  StagingClaim(Cluster& cluster, const BackupOptions& options, Json claim, std::string id);

  // It is the same in each run, so that a run finds what an interrupted one has left.
  const std::string& name() const { return name_; }
  // The scheduler chooses the volume's node if `node` is empty.
  Status create(const std::string& node);
  Status remove();
  // Call it when the volume is filled and no holder has it. Returns when the real claim is bound to that volume.
  Status swap();

 private:
  std::string path() const { return core_path(ns_, "/persistentvolumeclaims/" + name_); }
  Status await_deletion(const std::string& object);
  Status recreate_pod(const Json& pod);

  Cluster& cluster_;
  const BackupOptions& options_;
  const Json claim_;
  const std::string id_, ns_, name_;
};

}  // namespace skerry::backup

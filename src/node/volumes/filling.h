// How a volume gets its first data: from a snapshot, or from a backup.
#pragma once

#include <string>

#include "node/volumes/data_marks.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// If the use's PersistentVolume names a snapshot (kube/api/volume_snapshot.h), makes the directory `root` a copy of it
// and flushes that. It deletes whatever else is there, so it is only for a volume that no pod has had. The caller must
// not count the volume as created before this has succeeded. It blocks for the copy, which the shutdown ends.
Status fill_from_snapshot(const VolumeUse& use, const std::string& root);

// A synchronous volume has its restore stage in an extended attribute of its root, which is replicated with the data.
Result<RestoreStage> restore_stage_in(const std::string& root);
Status set_restore_stage_in(const std::string& root, RestoreStage stage);  // Durable on return.
// The stage of a local-path volume, if the files in `root` are those of that restore. Data that was put back at `path`
// since then has the stage kNone.
Result<RestoreStage> confirmed_restore_stage(const std::string& path, const std::string& root);
Status set_confirmed_restore_stage(const std::string& path, const std::string& root, RestoreStage stage);
// Whether a restore has marked the claim, and the pod is not the one that saves its present data.
bool waits_for_restore(const VolumeUse& use, const Json& claim);
// For a synchronous volume, mounted on the use's directory, before a pod gets it. Gone while its restore has not
// finished.
Status check_restore_finished(const VolumeUse& use);

}  // namespace skerry::agent

// What `skerry backup` and nodes agree on (docs/operate/backup-restore.md).
//
// Volumes are reached through a holder: a pod that has them and whose container never runs, as it has no image.
// An exec in it is answered by the node itself. So it takes what it would take to copy them with tar: the rights to
// make a pod with these claims and to exec in it, and the consent of admission to both.
#pragma once

namespace skerry::api::volume_copy {

// The command of a holder's container, which nobody can change, and the holder's label.
inline constexpr const char* kHolder = "skerry.io/volume-holder";
// The subcommand of the process that answers (ops/backup/volumes/copier.h).
inline constexpr const char* kCopier = "__copy-volumes";
// What an exec runs: "save-1" MILLISECONDS (for which pods may be frozen; 0: they are not), or "restore-1" VOLUME.
inline constexpr const char *kSave = "save-1", *kRestore = "restore-1";
// Like kSave, from snapshots. Nodes of earlier releases refuse it with an error that contains kOtherVersion.
inline constexpr const char *kSaveSnapshots = "save-2", *kOtherVersion = "are of different versions";
// Tasks of the same process that only the node itself orders.
inline constexpr const char *kTakeSnapshot = "snapshot", *kFill = "fill";
// An annotation of a holder: a restore may delete the files of the claims that the holder's kRestoring lists.
inline constexpr const char* kReplacesFiles = "skerry.io/replaces-files";
inline constexpr long kLongestFreezeMs = 600'000;

}  // namespace skerry::api::volume_copy

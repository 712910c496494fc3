// What a node records on the disk of a local-path volume, so that the record is moved and lost together with the data.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::agent {

// An extended attribute of the volume's root directory, which explains why that directory may be empty. Pods cannot see
// it, and backups do not contain it.
enum class DataMark {
  kUnsupported,   // The file system has no extended attributes.
  kNone,          // The directory was not made by this version of Skerry.
  kNew,           // No file has been seen in it.
  kAccepted,      // It is empty because a user accepted the loss or restored an empty volume.
  kHasFiles,      // Files have been seen in it.
  kEmptiedByPod,  // It became empty while a pod had it. It stays so marked: a queue is often empty.
};

// Reading the result does not change the directory's access time.
Result<os::Fd> open_volume_root(const std::string& directory);
Result<bool> is_empty_volume(int root);
DataMark data_mark(int root);
Status set_data_mark(int root, DataMark mark);  // Durable on return.
// Marks a volume into which a copy has just been unpacked. `if_empty` applies if the copy had no files.
Status mark_restored(int root, DataMark if_empty);

// The progress of `skerry backup restore`, as a file beside the volume at `path`. While there is one, the volume has
// nothing in it that a pod wrote.
enum class RestoreStage { kNone, kFilling, kFilled };
Result<RestoreStage> restore_stage(const std::string& path);
// For a manual volume. Gone if a restore into `path` has not finished.
Status check_not_half_restored(const std::string& path);
Status set_restore_stage(const std::string& path, RestoreStage stage);  // Atomic, and durable on return.

}  // namespace skerry::agent

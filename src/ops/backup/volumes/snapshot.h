// A snapshot of one volume, in a directory of the node. That directory holds one of:
//
//   files/     a copy of the volume's files (tree_copy.h)
//   disk.img   a copy of its disk file: a reflink, or a plain copy if the volume was not mounted
//
// It is taken in two steps, and only the second needs the volume's pods to be frozen.
#pragma once

#include <optional>
#include <string>

#include "ops/backup/volumes/tree_copy.h"

namespace skerry::backup {

struct SnapshotSource {
  std::string path;   // The volume's files. Empty if it is a disk file that is not mounted.
  std::string image;  // Its disk file, if it has one. It is never written to.
};

class SnapshotWriter {
 public:
  // `directory` exists. It is empty, or has an earlier snapshot of the volume, which is updated.
  SnapshotWriter(SnapshotSource source, std::string directory)
      : source_(std::move(source)), directory_(std::move(directory)) {}
  SnapshotWriter(const SnapshotWriter&) = delete;

  // Copies what it can while the pods run.
  Status prepare();
  // The file system that must be frozen during finish(), or -1.
  int file_system_to_freeze() const { return image_ && root_ ? root_.get() : -1; }
  // Fixes the point in time. Nothing is flushed to the disk.
  Status finish();
  // After finish(). It lets the next update of this snapshot skip the files that have not changed.
  Status save_progress() const;
  int left_out() const { return files_ ? files_->left_out() : 0; }

 private:
  Result<bool> prepare_image();
  Status prepare_files();
  Status check_space(int64_t bytes);

  const SnapshotSource source_;
  const std::string directory_;
  os::Fd root_, image_, target_;  // image_ is open only if the snapshot is a disk.img.
  struct stat image_before_ {};
  std::optional<TreeCopy> files_;
  int64_t unchecked_bytes_ = INT32_MAX;
};

// The root directory of the snapshot's files. A disk.img is mounted, in no namespace, for as long as that is open.
Result<os::Fd> open_snapshot(const std::string& directory);
// Makes the volume at `path` a copy of the snapshot, and flushes it.
Status fill_from_snapshot(const std::string& directory, const std::string& path);

}  // namespace skerry::backup

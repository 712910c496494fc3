// TreeCopy: makes one directory an exact copy of another, in passes. A pass over a source that does not change during
// it leaves an exact copy, and reads only the files that have changed since the pass before. So a volume is copied
// while its pods run, and they are frozen for the last pass alone.
//
// It keeps what pack_volume() keeps (files.h), and likewise follows no link and enters no other file system. Files
// share their blocks with the source where the file system has reflinks. Nobody else may write to the target.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::backup {

// Is told of the bytes that are about to be written. Its error ends the copy.
using BeforeWrite = std::function<Status(int64_t bytes)>;

// Whether `to` now shares all blocks of `from`. It is atomic with respect to writes to `from`.
bool reflink_file(int from, int to);
// Gives `to` the size, the holes and the bytes of `from`, and writes only the blocks that differ.
Status update_file(int from, int to, const BeforeWrite& before_write);

// Like syncfs(), which also reports a failure of long ago, such as a disk that was full, once.
int flush_source(int root);

class TreeCopy {
 public:
  // Both directories stay open while it lives.
  TreeCopy(int source, int target, BeforeWrite before_write)
      : source_(source), target_(target), before_write_(std::move(before_write)) {}

  // A pass after which another follows. `settled_before` is a time, in seconds, that is earlier than the call by more
  // than the resolution of timestamps and than a write takes. Files that changed later are read again.
  Status prepare(int64_t settled_before);
  // The last pass.
  Status finish();
  // Which files are complete. With that, another TreeCopy of the same directories does not read them again.
  std::string progress() const;
  void resume(std::string_view progress);

  int left_out() const { return left_out_; }          // Devices and mounts, in the latest pass.
  int64_t bytes_read() const { return bytes_read_; }  // The size of the files that the latest pass has copied.

 private:
  struct Entry {
    int place = -1, parent = -1;  // The source, opened with O_PATH, and the directory of the target.
    std::string name, path;       // In that directory, and from the root.
    struct stat st {};
    int depth = 0;
  };
  Status pass(int64_t settled_before);
  Status copy(Entry entry);
  Status copy_directory(const Entry& entry);
  Status copy_link(const Entry& entry, const std::string& first);
  Status copy_leaf(const Entry& entry);
  bool is_left_out(const struct stat& st) const;

  const int source_, target_;
  const BeforeWrite before_write_;
  dev_t device_ = 0;
  int64_t settled_before_ = 0, bytes_read_ = 0;
  int left_out_ = 0;
  bool reflinks_ = true;  // Until an attempt has failed.
  bool has_tried_reflink_ = false;
  // Hashes of the path, inode, size and ctime of the files whose copies are complete: after the previous pass
  // (sorted), and in this one.
  std::vector<uint64_t> settled_, settling_;
  std::map<ino_t, std::string> linked_;  // The first path of each file with several links, in this pass.
};

}  // namespace skerry::backup

// DiskProbe: finds out whether a disk still stores what is written to it, with little wear on flash memory.
//
// An idle datastore writes only twice a day. Each run opens a file for writing, which a read-only file system refuses,
// and checks the free space. Some runs also read or write one block of the file, past the page cache.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::os {

class DiskProbe {
 public:
  // Very frequent reads of one block would also make flash memory rewrite it.
  static constexpr seconds kReadInterval{300}, kWriteInterval{900}, kExtraWriteInterval{60};

  // The store's own file cannot be used, because closing a descriptor of it would release SQLite's locks.
  explicit DiskProbe(std::string file, seconds write_interval = kWriteInterval)
      : file_(std::move(file)), write_interval_(write_interval) {}

  // Blocks while the disk hangs. A request, or a nearly full disk, causes an extra write. An access that has failed is
  // repeated in each run until it succeeds.
  Status run(MonoTime now, bool is_requested);

 private:
  Status read_block(int fd) const;
  Status write_block(int fd, MonoTime now) const;
  Status allocate_space(int fd) const;

  const std::string file_;
  const seconds write_interval_;
  std::optional<MonoTime> next_read_, next_write_, next_extra_write_;  // Without a value, it is due.
  Status allocated_;                                                   // The result of the last allocate_space().
};

}  // namespace skerry::os

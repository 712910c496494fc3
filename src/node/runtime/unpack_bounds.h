// What unpacking an archive may cost: a few kilobytes that were downloaded must not fill the disk.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::runtime {

struct UnpackLimits {
  // An archive may become `small` bytes, or `ratio` times itself. Layers in use are packed 2 to 20 times, zeros 1000
  // times.
  uint64_t small = 64 << 20, ratio = 200;
  uint64_t entries = 1'000'000;
  uint64_t names = 64 << 20;  // bytes of directories' names that are kept while unpacking
  // Beyond the ratio, it may become this share of the free disk space: useradd with a high user id leaves a lastlog of
  // gigabytes of zeros.
  uint64_t free_percent = 50;
};

// What is left free on a disk for everybody else: the datastore on it must go on.
uint64_t disk_reserve(uint64_t disk_bytes);

class UnpackBounds {
 public:
  UnpackBounds(std::string directory, const UnpackLimits& limits = {});

  // So far `in` bytes of the archive have become `out`. Invalid if that is out of all proportion; another error if the
  // disk has no more room.
  Status check(uint64_t in, uint64_t out);
  // One more entry; a file may have holes, but not be larger than the disk.
  Status entry(uint64_t size, uint64_t kept_name);

 private:
  const std::string directory_;
  const UnpackLimits limits_;
  uint64_t entries_ = 0, names_ = 0, next_look_ = 0, disk_bytes_ = 0, share_bytes_ = 0;
};

// Is there room for `bytes` more in `directory`?
Status check_room(const std::string& directory, uint64_t bytes);

}  // namespace skerry::runtime

#include "node/runtime/unpack_bounds.h"

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/shutdown.h"
#include "lib/os/sysinfo.h"

namespace skerry::runtime {

namespace {

constexpr uint64_t kLookEvery = 8 << 20, kLookEntries = 4096;  // between two looks at the disk
constexpr uint64_t kInodeReserve = 1000;

std::string mebibytes(uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

}  // namespace

uint64_t disk_reserve(uint64_t disk_bytes) { return std::min<uint64_t>(disk_bytes / 20, 256 << 20); }

Status check_room(const std::string& directory, uint64_t bytes) {
  auto disk = disk_info(directory);
  if (!disk) return {};  // what is written will tell
  const uint64_t reserve = disk_reserve(disk->total);
  if (disk->available < reserve || disk->available - reserve < bytes)
    return internal_error("no space left on device: " + mebibytes(disk->available) + " are free at " + directory +
                          ", of which " + mebibytes(reserve) + " are reserved" +
                          (bytes ? "; " + mebibytes(bytes) + " are needed" : ""));
  if (disk->inodes > 0 && disk->inodes_free < kInodeReserve)
    return internal_error("no space left on device: no inodes are free at " + directory);
  return {};
}

UnpackBounds::UnpackBounds(std::string directory, const UnpackLimits& limits)
    : directory_(std::move(directory)), limits_(limits) {
  if (auto disk = disk_info(directory_)) {
    disk_bytes_ = disk->total;
    share_bytes_ = disk->available / 100 * limits_.free_percent;
  }
}

Status UnpackBounds::check(uint64_t in, uint64_t out) {
  TRY(check_not_shutting_down());
  if (out > std::max(limits_.small, share_bytes_) && out / limits_.ratio > in)
    return Error(Reason::kInvalid, "the archive unpacks to more than " + std::to_string(limits_.ratio) +
                                       " times its size and more than " + std::to_string(limits_.free_percent) +
                                       "% of the free disk space: " + std::to_string(in) + " bytes became " +
                                       mebibytes(out));
  if (out < next_look_) return {};
  // The node evicts pods once the reserve is touched, so there must be room for this step and for other writers.
  const uint64_t step = disk_bytes_ ? std::min(kLookEvery, disk_reserve(disk_bytes_) / 8) : kLookEvery;
  next_look_ = out + step;
  return check_room(directory_, 2 * step);
}

Status UnpackBounds::entry(uint64_t size, uint64_t kept_name) {
  names_ += kept_name;
  if (++entries_ > limits_.entries || names_ > limits_.names)
    return Error(Reason::kInvalid, "the archive holds more than " + std::to_string(entries_ - 1) + " files");
  if (entries_ % kLookEntries == 0) TRY(check_room(directory_, 0));
  if (disk_bytes_ > 0 && size > disk_bytes_)
    return Error(Reason::kInvalid, "the archive holds a file of " + mebibytes(size) + ", more than the whole disk");
  return {};
}

}  // namespace skerry::runtime

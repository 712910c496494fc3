#include "store/store/room.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"

namespace skerry::store {
namespace {

constexpr int64_t kSmallUpdate = 4096;
constexpr int64_t kReserve = 8 << 20;
constexpr int64_t kFull = 2 << 20;  // less than that: the next large object may fail

struct FreeSpace {
  int64_t total = 0, available = 0;
};
FreeSpace free_space(const std::string& path) {
  const auto disk = disk_info(path);
  if (!disk) return {};
  return {static_cast<int64_t>(disk->total), static_cast<int64_t>(disk->available)};
}
int64_t reserve_on(const FreeSpace& space) { return space.total > 0 ? std::min(kReserve, space.total / 8) : kReserve; }
std::string folder_of(const std::string& path) {
  size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}
std::string reserve_file(const std::string& path) { return path + "-reserve"; }
std::string megabytes(int64_t bytes) { return std::to_string((bytes + (1 << 19)) >> 20) + " MiB"; }

}  // namespace

bool is_admitted(Space space, const Growth& growth) {
  if (growth.deletes || growth.bytes <= 0 || space == Space::kAmple) return true;
  return space == Space::kScarce && growth.keeps_going && !growth.creates && growth.bytes <= kSmallUpdate;
}

Space space_of(int64_t used, int64_t limit) {
  if (limit <= 0 || used <= limit) return Space::kAmple;
  return used <= limit + limit / 10 ? Space::kScarce : Space::kUsedUp;
}

void Room::open() {
  if (make_room()) return;
  holding_ = ::access(reserve_file(path_).c_str(), F_OK) == 0;
  if (!holding_) hold_back();
}

int64_t Room::most_log_bytes() const { return reserve_on(free_space(folder_of(path_))) / 2; }

void Room::hold_back() {
  const FreeSpace space = free_space(folder_of(path_));
  const int64_t size = reserve_on(space);
  if (space.available < 2 * size) return;
  const std::string name = reserve_file(path_);
  int fd = ::open(name.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return;
  // Not posix_fallocate(): where the file system cannot, that writes it all.
  holding_ = ::fallocate(fd, 0, 0, size) == 0;
  ::close(fd);
  if (!holding_) (void)::unlink(name.c_str());
}

Status Room::admit(int64_t used, const Growth& growth) const {
  const Space memory = space_of(used, limit_);
  constexpr const char* kStillGoes = "; only deletions and updates that shrink objects are accepted";
  if (!is_admitted(memory, growth))
    return Error(Reason::kServiceUnavailable, "the store is full: all objects together may take " + megabytes(limit_) +
                                                  " (store-limit)" + kStillGoes);
  if (!short_of_disk_ || is_admitted(Space::kScarce, growth)) return {};
  return Error(Reason::kServiceUnavailable, "the store's disk is full (" + path_ + ")" + kStillGoes);
}

bool Room::is_full() const {
  const FreeSpace space = free_space(folder_of(path_));
  return space.total > 0 && space.available < kFull;
}

bool Room::make_room() {
  if (!is_full()) return false;
  const bool again = holding_ || !short_of_disk_;
  if (!short_of_disk_)
    LOG_ERROR("store", "the disk of " << path_ << " is full: only writes that free space are accepted");
  (void)::unlink(reserve_file(path_).c_str());
  holding_ = false;
  short_of_disk_ = true;
  return again;
}

void Room::look(int64_t free_inside) {
  if (!short_of_disk_) return;
  const FreeSpace space = free_space(folder_of(path_));
  const int64_t reserve = reserve_on(space);
  if (space.available + free_inside < 2 * reserve) return;
  LOG_INFO("store", "the disk of " << path_ << " has free space again");
  short_of_disk_ = false;
  hold_back();
}

}  // namespace skerry::store

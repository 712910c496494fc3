#include "lib/os/disk_probe.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>

#include "lib/os/fd.h"

namespace skerry::os {
namespace {

constexpr size_t kProbeBlockBytes = 4096, kProbeSpaceBytes = 1 << 20;

struct alignas(kProbeBlockBytes) ProbeBlock {
  std::array<int64_t, kProbeBlockBytes / sizeof(int64_t)> words{};
};

bool is_nearly_full(int fd) {
  struct statvfs space {};
  return ::fstatvfs(fd, &space) == 0 && space.f_blocks > 0 &&
         static_cast<uint64_t>(space.f_bavail) * space.f_frsize < kProbeSpaceBytes;
}

}  // namespace

Status DiskProbe::run(MonoTime now, bool is_requested) {
  const Fd fd(::open(file_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!fd) return errno_error("open " + file_, errno);
  // Without direct I/O, which some file systems lack, the sync still reaches the disk.
  (void)::fcntl(fd.get(), F_SETFL, O_DIRECT | O_NOATIME);
  const bool lacks_space = is_nearly_full(fd.get());
  if ((is_requested || lacks_space) && now >= next_extra_write_) {
    next_extra_write_ = now + kExtraWriteInterval;
    next_write_.reset();
    allocated_ = lacks_space ? allocate_space(fd.get()) : Status();
  }
  if (lacks_space && !allocated_) return allocated_;
  if (now >= next_write_) {
    TRY(write_block(fd.get(), now));
    next_write_ = now + write_interval_;
    next_read_ = now + kReadInterval;
  } else if (now >= next_read_) {
    TRY(read_block(fd.get()));
    next_read_ = now + kReadInterval;
  }
  return {};
}

// EINVAL means that the disk's blocks are too large for this direct access.
Status DiskProbe::read_block(int fd) const {
  ProbeBlock block;
  if (::pread(fd, &block, sizeof block, 0) < 0 && errno != EINVAL) return errno_error("read " + file_, errno);
  return {};
}

// A worn-out SD card may acknowledge writes and discard them, so each block differs from the last and is read back.
Status DiskProbe::write_block(int fd, MonoTime now) const {
  ProbeBlock written, stored;
  written.words.fill(now.time_since_epoch().count());
  const auto write = [&] { return ::pwrite(fd, &written, sizeof written, 0) >= 0; };
  const bool is_written = write() || (errno == EINVAL && ::fcntl(fd, F_SETFL, 0) == 0 && write());
  if (!is_written || ::fdatasync(fd) != 0) return errno_error("write " + file_, errno);
  if (::pread(fd, &stored, sizeof stored, 0) < 0) return errno_error("read " + file_, errno);
  if (stored.words != written.words) return internal_error("the disk has not stored what was written to " + file_);
  return {};
}

// Only an attempt shows whether blocks that are reserved for root are left.
Status DiskProbe::allocate_space(int fd) const {
  const int error = ::fallocate(fd, 0, 0, kProbeSpaceBytes) == 0 ? 0 : errno;
  if (::ftruncate(fd, kProbeBlockBytes) != 0) return errno_error("truncate " + file_, errno);
  if (error == 0) return {};
  return errno_error("allocate 1 MiB for " + file_, error == EOPNOTSUPP ? ENOSPC : error);
}

}  // namespace skerry::os

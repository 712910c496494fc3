#include "node/agent/disk_reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"

namespace skerry::agent {
namespace {

uint64_t reserve_size_on(const DiskInfo& disk) { return std::min<uint64_t>(disk.total / 32, 32 << 20); }

}  // namespace

void spend_reserve_if_needed(const std::string& directory) {
  const auto disk = disk_info(directory);
  if (!disk || disk->available > reserve_size_on(*disk) / 4 || ::unlink((directory + "/" + kReserveFile).c_str()) != 0)
    return;
  LOG_WARN("agent", "the disk of " << directory << " is full: the node releases its reserve of "
                                   << (reserve_size_on(*disk) >> 20) << " MiB");
}

void hold_reserve_if_possible(const std::string& directory) {
  const std::string path = directory + "/" + kReserveFile;
  if (struct stat st; ::stat(path.c_str(), &st) == 0) return;
  const auto disk = disk_info(directory);
  if (!disk || disk->available < 4 * reserve_size_on(*disk)) return;
  // Nothing is written. Where the file system cannot do this the file stays empty, and it is not tried again.
  const os::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (fd) (void)::fallocate(fd.get(), 0, 0, static_cast<off_t>(reserve_size_on(*disk)));
}

}  // namespace skerry::agent

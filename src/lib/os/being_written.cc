#include "lib/os/being_written.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <csignal>

#include "lib/os/fd.h"

namespace skerry::os {

// The kernel grants a read lease only if nobody has the file open for writing.
bool being_written(const std::string& path, const Clock& clock) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!fd) return false;
  ::fcntl(fd.get(), F_SETSIG, SIGURG);  // a process that opens it meanwhile must not kill this one with SIGIO
  if (::fcntl(fd.get(), F_SETLEASE, F_RDLCK) == 0) {
    ::fcntl(fd.get(), F_SETLEASE, F_UNLCK);
    return false;
  }
  if (errno == EAGAIN) return true;
  struct stat status {};
  if (::fstat(fd.get(), &status) != 0) return false;
  const auto age = std::chrono::floor<seconds>(clock.now().time_since_epoch()).count() - status.st_mtim.tv_sec;
  return age >= 0 && age < kWriteSettleTime.count();
}

}  // namespace skerry::os

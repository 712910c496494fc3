#include "lib/os/partial_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "lib/os/files.h"

namespace skerry::os {

Result<PartialFile> PartialFile::open(const std::string& path, Options options) {
  Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!fd) return errno_error("create " + path, errno);
  while (options.exclusive && ::flock(fd.get(), LOCK_EX) != 0)
    if (errno != EINTR) return errno_error("lock " + path, errno);
  // The size is read under the lock, because its previous holder may have appended.
  struct stat info {};
  if (::fstat(fd.get(), &info) != 0) return errno_error("stat " + path, errno);
  return PartialFile(path, std::move(options), std::move(fd), static_cast<uint64_t>(info.st_size));
}

Status PartialFile::resume_at(uint64_t offset) {
  if (::ftruncate(fd_.get(), static_cast<off_t>(offset)) != 0) return errno_error("truncate " + path_, errno);
  size_ = offset;
  return {};
}

Status PartialFile::append(std::string_view bytes) {
  if (size_ + bytes.size() > options_.max_bytes) return Error(Reason::kInvalid, options_.too_large);
  TRY(write_all(fd_.get(), bytes));
  size_ += bytes.size();
  return {};
}

}  // namespace skerry::os

#include "lib/os/durable.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

namespace skerry::os {
namespace {

Status sync_path(const std::string& path, int flags) {
  int fd = ::open(path.c_str(), flags | O_CLOEXEC);
  if (fd < 0) return errno_error("open " + path, errno);
  int result = fsync(fd);
  int err = errno;
  ::close(fd);
  if (result != 0) return errno_error("fsync " + path, err);
  return {};
}

}  // namespace

Status sync_file(const std::string& path) { return sync_path(path, O_RDONLY); }

Status sync_folder_of(const std::string& path) {
  auto folder = std::filesystem::path(path).parent_path().string();
  return sync_path(folder.empty() ? "." : folder, O_RDONLY | O_DIRECTORY);
}

Status publish_file(const std::string& from, const std::string& to) {
  TRY(sync_file(from));
  if (std::rename(from.c_str(), to.c_str()) != 0) return errno_error("rename to " + to, errno);
  return sync_folder_of(to);
}

}  // namespace skerry::os

#include "store/store/revision_mark.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "store/store/files.h"

namespace skerry::store {
namespace {

// One line of fixed length, so that it is written in place, within one sector.
constexpr char kMarkLine[] = "skerry store, last revision %019lld\n";
constexpr size_t kMarkText = sizeof "skerry store, last revision " - 1, kMarkSize = kMarkText + 20;

std::string mark_file(const std::string& path) { return path + "-last"; }

Error unreadable_mark(const std::string& path, int error) {
  return internal_error(errno_error("read " + mark_file(path), error).message +
                        ". To continue without checking whether writes were lost, delete that file");
}

}  // namespace

RevisionMark::~RevisionMark() {
  if (fd_ >= 0) ::close(fd_);
}

Result<int64_t> RevisionMark::read(const std::string& path) {
  int fd = ::open(mark_file(path).c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno == ENOENT || errno == ENOTDIR ? Result<int64_t>(0) : unreadable_mark(path, errno);
  char line[kMarkSize + 1] = {};
  const ssize_t got = ::pread(fd, line, kMarkSize, 0);
  const int error = errno;
  ::close(fd);
  if (got < 0) return unreadable_mark(path, error);
  if (got != static_cast<ssize_t>(kMarkSize) || std::memcmp(line, kMarkLine, kMarkText) != 0) return 0;
  return std::strtoll(line + kMarkText, nullptr, 10);
}

Status RevisionMark::remove(const std::string& path) {
  if (::unlink(mark_file(path).c_str()) != 0 && errno != ENOENT) return errno_error("remove " + mark_file(path), errno);
  return sync_folder_of(path);
}

Status RevisionMark::open(const std::string& path) {
  const std::string name = mark_file(path);
  fd_ = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd_ < 0) return errno_error("open " + name, errno);
  return {};
}

void RevisionMark::write(int64_t revision) {
  if (fd_ < 0) return;
  char line[kMarkSize + 1];
  std::snprintf(line, sizeof line, kMarkLine, static_cast<long long>(revision));
  // A disk that takes no more keeps the older mark, which is right as well.
  [[maybe_unused]] ssize_t written = ::pwrite(fd_, line, kMarkSize, 0);
}

}  // namespace skerry::store

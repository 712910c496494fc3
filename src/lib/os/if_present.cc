#include "lib/os/if_present.h"

#include <sys/stat.h>

#include <cerrno>

#include "lib/os/files.h"

namespace skerry::os {
namespace {

template <class T>
Result<T> empty_if_absent(const std::string& path, Result<T> read) {
  if (!read && (read.error().is(Reason::kNotFound) || !is_present(path).value_or(true))) return T();
  return read;
}

}  // namespace

Result<bool> is_present(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG) return false;
  return errno_error("examine " + path, errno);
}

Result<std::string> read_if_present(const std::string& path) { return empty_if_absent(path, read_file(path)); }

Result<std::vector<std::string>> list_if_present(const std::string& path) {
  return empty_if_absent(path, list_directory(path));
}

}  // namespace skerry::os

#include "lib/os/links.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace skerry::os {

std::string real_path(const std::string& path) {
  std::string resolved(PATH_MAX, '\0');
  for (size_t end = path.size(); end != 0 && end != std::string::npos; end = path.rfind('/', end - 1)) {
    if (realpath(path.substr(0, end).c_str(), resolved.data()) == nullptr) continue;
    resolved.resize(resolved.find('\0'));
    return resolved == "/" && end < path.size() ? path.substr(end) : resolved + path.substr(end);
  }
  return path;
}

Status check_no_dangling_link(const std::string& path) {
  for (size_t end = path.size(); end != 0 && end != std::string::npos; end = path.rfind('/', end - 1)) {
    const std::string link = path.substr(0, end);
    struct stat st {};
    if (stat(link.c_str(), &st) == 0 || errno != ENOENT) return {};
    std::string target(PATH_MAX, '\0');
    const ssize_t size = readlink(link.c_str(), target.data(), target.size());
    if (size <= 0) continue;
    target.resize(static_cast<size_t>(size));
    return internal_error(link + " is a symbolic link to " + target +
                          ", which does not exist: mount its disk, or create that directory");
  }
  return {};
}

}  // namespace skerry::os

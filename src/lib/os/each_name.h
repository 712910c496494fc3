// The names in a directory that somebody else has filled: there may be more of them than memory holds.
#pragma once

#include <dirent.h>

#include <cerrno>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// In no order, until `visit(name)` gives an Error.
template <class Visit>
Status for_each_name(const std::string& directory, Visit visit) {
  const std::unique_ptr<DIR, int (*)(DIR*)> open(::opendir(directory.c_str()), ::closedir);
  if (!open) return errno_error("open directory " + directory, errno);
  while (const dirent* entry = (errno = 0, ::readdir(open.get())))
    if (const std::string name = entry->d_name; name != "." && name != "..") TRY(visit(name));
  return errno == 0 ? Status() : errno_error("read directory " + directory, errno);
}

}  // namespace skerry::os

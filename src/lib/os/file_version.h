// Noticing that a file or directory has changed, without reading it.
#pragma once

#include <sys/stat.h>

#include <string>

namespace skerry::os {

// Differs each time that the file is replaced or modified, and is empty without one.
inline std::string file_version(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return "";
  return std::to_string(file.st_ino) + " " + std::to_string(file.st_mtim.tv_sec) + " " +
         std::to_string(file.st_mtim.tv_nsec);
}

}  // namespace skerry::os

// Noticing that a file or directory has changed. Inode numbers are used again, and programs set modification times.
#pragma once

#include <sys/stat.h>

#include <functional>
#include <string>

#include "lib/os/files.h"

namespace skerry::os {

// For a small file. It is empty if the file cannot be read.
inline std::string content_version(const std::string& path) {
  const auto text = read_file(path);
  return text ? std::to_string(text->size()) + "-" + std::to_string(std::hash<std::string>()(*text)) : "";
}

// For a directory, or a file that is too large to read. It has the change time, which no program can set, but misses a
// second change within one tick of the file system's clock. It is empty without a file.
inline std::string file_version(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return "";
  return std::to_string(file.st_ino) + " " + std::to_string(file.st_size) + " " + std::to_string(file.st_ctim.tv_sec) +
         " " + std::to_string(file.st_ctim.tv_nsec);
}

}  // namespace skerry::os

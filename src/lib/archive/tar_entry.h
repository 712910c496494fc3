// TarEntry: the metadata of one member of a tar archive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace skerry::archive {

inline constexpr size_t kTarBlock = 512;

struct TarEntry {
  // The values are tar's type flags.
  enum Type : char {
    kFile = '0',
    kHardLink = '1',
    kSymlink = '2',
    kCharDevice = '3',
    kBlockDevice = '4',
    kDirectory = '5',
    kFifo = '6',
    kOther = '?',
  };

  // Names are bytes in any encoding. They can be absolute and contain "..", so whoever extracts must check them.
  std::string name{}, link{};
  Type type = kFile;
  uint32_t mode = 0600;
  int64_t uid = 0, gid = 0;
  int64_t size = 0;                 // including holes
  int64_t time_s = 0, time_ns = 0;  // of the last modification
  std::vector<std::pair<std::string, std::string>> xattrs{};

  // The reader sets these, and the writer ignores them.
  uint64_t device = 0;  // as from makedev()
  bool sparse = false;
};

}  // namespace skerry::archive

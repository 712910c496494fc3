// Writing the files of archives without spending disk space on zeros.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string_view>

namespace skerry::runtime {

inline bool becomes_hole(std::string_view bytes) {
  constexpr size_t kSmallestHole = 4096;
  return bytes.size() >= kSmallestHole && bytes[0] == 0 && std::memcmp(bytes.data(), &bytes[1], bytes.size() - 1) == 0;
}

// Writes into a new file, and leaves a hole instead if the bytes are all zeros. The caller sets the file's size at the
// end. False, with errno, on failure.
inline bool write_sparse(int fd, std::string_view bytes, off_t offset) {
  if (becomes_hole(bytes)) return true;
  while (!bytes.empty()) {
    const ssize_t written = pwrite(fd, bytes.data(), bytes.size(), offset);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    bytes.remove_prefix(static_cast<size_t>(written));
    offset += written;
  }
  return true;
}

}  // namespace skerry::runtime

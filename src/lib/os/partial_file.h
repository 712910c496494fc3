// PartialFile: the file of a resumable download. It holds a prefix of the content and nothing else, so its size is the
// offset at which to resume. Writes are not synced: the caller must verify the digest of the finished file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::os {

// Owned by one thread. After a failed write, open the file again or remove it.
class PartialFile {
 public:
  struct Options {
    uint64_t max_bytes = UINT64_MAX;
    std::string too_large{};  // The message of the Invalid error for content beyond max_bytes.
    bool exclusive = false;   // Waits for an flock on the file, and holds it until destruction.
  };
  // Keeps what an earlier attempt has written. A new file gets mode 0600.
  static Result<PartialFile> open(const std::string& path, Options options);

  uint64_t size() const { return size_; }
  // Declares the offset of the bytes that come next, and discards everything from there on.
  Status resume_at(uint64_t offset);
  // Writes nothing if the file would exceed max_bytes.
  Status append(std::string_view bytes);

 private:
  PartialFile(std::string path, Options options, Fd fd, uint64_t size)
      : path_(std::move(path)), options_(std::move(options)), fd_(std::move(fd)), size_(size) {}

  std::string path_;
  Options options_;
  Fd fd_;
  uint64_t size_;
};

}  // namespace skerry::os

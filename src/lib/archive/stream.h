// Streams: bytes that are pulled piece by piece, so that nothing large is ever whole in memory.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::archive {

// The next bytes, valid until the next call; none at the end, and from then on.
using Source = std::function<Result<std::string_view>()>;

Source text_source(std::string text);
Source descriptor_source(int fd);  // which stays the caller's
Result<Source> open_source(const std::string& path);
Source one_after_another(std::vector<Source> sources);

// gzip. What is damaged or cut is an error, at the latest in place of the end.
Source compressed(Source plain);
Source decompressed(Source packed);

// Reads to the end; how many bytes that were.
Result<uint64_t> drain(const Source& source);
// A file for its owner alone. It appears complete and durable, or not at all.
Status save_to_file(const Source& source, const std::string& path);

// For who needs so many bytes at a time.
class Portions {
 public:
  explicit Portions(Source source) : source_(std::move(source)) {}
  // Fewer only at the end.
  Result<std::string> take(size_t bytes);

 private:
  Source source_;
  std::string_view left_;
};

}  // namespace skerry::archive

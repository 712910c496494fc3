// ByteReader: takes a ByteSource apart for the decompressors.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "node/runtime/layer.h"

namespace skerry::runtime {

// After the first failure, or the first read past the end, it returns zeros and status() has the error. So a decoder
// checks once for each block, not for each byte.
class ByteReader {
 public:
  explicit ByteReader(ByteSource source) : source_(std::move(source)) {}

  bool at_end() {
    if (rest_.empty() && !has_ended_) {
      const Result<std::string_view> bytes = source_();
      if (bytes) rest_ = *bytes;
      else status_ = bytes.error();
      has_ended_ = rest_.empty();
    }
    return rest_.empty();
  }

  // At most `limit` bytes, valid until the next call; empty at the end.
  std::string_view some(size_t limit = std::string_view::npos) {
    if (at_end()) return {};
    const std::string_view bytes = rest_.substr(0, limit);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

  uint8_t byte() {
    const std::string_view one = required(1);
    return one.empty() ? 0 : static_cast<uint8_t>(one[0]);
  }

  void append_to(std::string& out, size_t size) {
    for (const size_t end = out.size() + size; out.size() < end && status_;) out += required(end - out.size());
  }

  void skip(size_t size) {
    while (size > 0 && status_) size -= required(size).size();
  }

  const Status& status() const { return status_; }

 private:
  std::string_view required(size_t limit) {
    if (at_end() && status_) status_ = Error(Reason::kInvalid, "the archive is cut short");
    return some(limit);
  }

  ByteSource source_;
  std::string_view rest_;
  bool has_ended_ = false;
  Status status_;
};

}  // namespace skerry::runtime

// GzipEncoder: gzip of a response body that is sent in pieces.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "lib/archive/deflate.h"
#include "lib/base/bytes.h"
#include "lib/http/headers.h"

namespace skerry::http {

// By the request's Accept-Encoding.
bool accepts_gzip(const Headers& headers);

class GzipEncoder {
 public:
  static constexpr size_t kMemoryBytes = 272 << 10;  // of zlib's state

  explicit GzipEncoder(int level = 1) : deflater_({.level = level}) {}

  // The output that is ready, which may be none. With `last`, the rest and the trailer; nothing may follow.
  std::string compress(std::span<const Bytes> parts, bool last);

 private:
  archive::Deflater deflater_;
};

}  // namespace skerry::http

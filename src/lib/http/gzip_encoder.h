// GzipEncoder: gzip of a response body that is sent in pieces.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/bytes.h"
#include "lib/http/headers.h"

struct z_stream_s;

namespace skerry::http {

// By the request's Accept-Encoding.
bool accepts_gzip(const Headers& headers);

class GzipEncoder {
 public:
  static constexpr size_t kMemoryBytes = 272 << 10;  // of zlib's state

  GzipEncoder();
  ~GzipEncoder();
  GzipEncoder(const GzipEncoder&) = delete;
  GzipEncoder& operator=(const GzipEncoder&) = delete;

  // The output that is ready, which may be none. With `last`, the rest and the trailer; nothing may follow.
  std::string compress(std::span<const Bytes> parts, bool last);

 private:
  void deflate_into(std::string& out, std::string_view input, int flush);

  std::unique_ptr<z_stream_s> stream_;
};

}  // namespace skerry::http

// GzipDecoder: decompresses a gzip stream that arrives in pieces, and knows whether the stream has ended.
//
// libcurl's own decoder accepts a stream that is cut short, and stops after the first of several members.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "lib/base/result.h"

struct z_stream_s;

namespace skerry::http {

class GzipDecoder {
 public:
  using Sink = std::function<Status(std::string_view)>;

  // With `accepts_zlib` it also reads the zlib format, which HTTP calls "deflate".
  explicit GzipDecoder(bool accepts_zlib = false);
  ~GzipDecoder();
  GzipDecoder(const GzipDecoder&) = delete;
  GzipDecoder& operator=(const GzipDecoder&) = delete;

  // Passes the output to `sink` in pieces. Returns the sink's error, or BadRequest for malformed input.
  Status feed(std::string_view bytes, const Sink& sink);
  // The input so far ends with a member's trailer, and all checksums are right.
  bool complete() const { return complete_; }

 private:
  const std::unique_ptr<z_stream_s> stream_;
  const bool ready_;
  bool complete_ = false;
};

}  // namespace skerry::http

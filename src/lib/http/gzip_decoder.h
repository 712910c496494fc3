// GzipDecoder: decompresses a gzip stream that arrives in pieces, and knows whether the stream has ended.
//
// libcurl's own decoder accepts a stream that is cut short, and stops after the first of several members.
#pragma once

#include <functional>
#include <string_view>

#include "lib/archive/deflate.h"
#include "lib/base/result.h"

namespace skerry::http {

class GzipDecoder {
 public:
  using Sink = std::function<Status(std::string_view)>;

  // With `accepts_zlib` it also reads the zlib format, which HTTP calls "deflate".
  explicit GzipDecoder(bool accepts_zlib = false);

  // Passes the output to `sink` in pieces. Returns the sink's error, or BadRequest for malformed input.
  Status feed(std::string_view bytes, const Sink& sink);
  // The input so far ends with a member's trailer, and all checksums are right.
  bool complete() const { return inflater_.finished(); }

 private:
  archive::Inflater inflater_;
};

}  // namespace skerry::http

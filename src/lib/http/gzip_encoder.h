// GzipEncoder: gzip of a response body that is sent in pieces. It uses ISA-L, which is several times faster than
// zlib. The bytes depend on the CPU, so what is stored or compared uses gzip.h.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/bytes.h"
#include "lib/http/headers.h"

namespace skerry::http {

// By the request's Accept-Encoding.
bool accepts_gzip(const Headers& headers);

// One whole gzip member. For a short text, that takes much less time than setting up a GzipEncoder.
std::string gzip_member(std::string_view text);

class GzipEncoder {
 public:
  static constexpr size_t kMemoryBytes = 272 << 10;  // of the state

  GzipEncoder();
  ~GzipEncoder();
  GzipEncoder(const GzipEncoder&) = delete;
  GzipEncoder& operator=(const GzipEncoder&) = delete;

  // The output that is ready, which may be none. With `last`, the rest and the trailer; nothing may follow.
  std::string compress(std::span<const Bytes> parts, bool last);

 private:
  struct State;
  void deflate(std::string_view input, std::string& out);

  const std::unique_ptr<State> state_;
};

}  // namespace skerry::http

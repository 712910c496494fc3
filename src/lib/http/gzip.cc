#include "lib/http/gzip.h"

#include "lib/http/gzip_decoder.h"
#include "lib/http/gzip_encoder.h"

namespace skerry::http {

std::string gzip(std::span<const Bytes> parts, int level) { return GzipEncoder(level).compress(parts, /*last=*/true); }

Result<std::string> gunzip(std::string_view bytes, size_t max_bytes) {
  std::string out;
  GzipDecoder decoder;
  TRY(decoder.feed(bytes, [&](std::string_view piece) -> Status {
    if (piece.size() > max_bytes - out.size())
      return Error(Reason::kRequestEntityTooLarge, "request body too large after decompression");
    out += piece;
    return {};
  }));
  if (!decoder.complete()) return Error(Reason::kBadRequest, "malformed gzip body");
  return out;
}

}  // namespace skerry::http

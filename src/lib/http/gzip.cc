#include "lib/http/gzip.h"

#include "lib/archive/deflate.h"
#include "lib/http/gzip_decoder.h"

namespace skerry::http {

std::string gzip(std::span<const Bytes> parts, int level) {
  archive::Deflater deflater({.level = level});
  std::string out;
  for (const Bytes& part : parts) deflater.deflate(*part, archive::Flush::kNone, out);
  deflater.deflate({}, archive::Flush::kFinish, out);
  return out;
}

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

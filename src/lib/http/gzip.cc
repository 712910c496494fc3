#include "lib/http/gzip.h"

#include <zlib.h>

#include <cassert>

#include "lib/http/gzip_decoder.h"

namespace skerry::http {
namespace {

constexpr int kGzipWindow = 15 + 16;  // zlib: 16 more asks for gzip's frame
constexpr size_t kStep = 64 << 10;

Bytef* in_bytes(std::string_view bytes) { return reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data())); }

}  // namespace

std::string gzip(std::span<const Bytes> parts, int level) {
  z_stream z{};
  [[maybe_unused]] int ok = deflateInit2(&z, level, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY);
  assert(ok == Z_OK);
  std::string out;
  auto run = [&](int flush) {
    int result;
    do {
      size_t old = out.size();
      out.resize(old + kStep);
      z.next_out = reinterpret_cast<Bytef*>(out.data() + old);
      z.avail_out = kStep;
      result = deflate(&z, flush);
      out.resize(old + kStep - z.avail_out);
    } while (z.avail_in > 0 || (flush == Z_FINISH && result != Z_STREAM_END));
  };
  for (const Bytes& part : parts) {
    z.next_in = in_bytes(*part);
    z.avail_in = static_cast<uInt>(part->size());
    if (!part->empty()) run(Z_NO_FLUSH);
  }
  run(Z_FINISH);
  deflateEnd(&z);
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

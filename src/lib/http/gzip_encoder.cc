#include "lib/http/gzip_encoder.h"

#include <zlib.h>

#include <array>
#include <new>

#include "lib/base/strings.h"

namespace skerry::http {

bool accepts_gzip(const Headers& headers) {
  for (std::string_view token : headers.tokens("Accept-Encoding")) {
    std::string_view coding = trim(token.substr(0, token.find(';')));
    if (!equal_ignoring_case(coding, "gzip")) continue;
    size_t q = token.find("q=");
    return q == std::string_view::npos || token.substr(q).find_first_of("123456789") != std::string_view::npos;
  }
  return false;
}

GzipEncoder::GzipEncoder() : stream_(std::make_unique<z_stream>()) {
  constexpr int kWindowBitsWithGzipFrame = 15 + 16, kMemoryLevel = 8;
  if (deflateInit2(stream_.get(), Z_BEST_SPEED, Z_DEFLATED, kWindowBitsWithGzipFrame, kMemoryLevel,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    throw std::bad_alloc();
}

GzipEncoder::~GzipEncoder() { deflateEnd(stream_.get()); }

std::string GzipEncoder::compress(std::span<const Bytes> parts, bool last) {
  std::string out;
  for (const Bytes& part : parts) deflate_into(out, *part, Z_NO_FLUSH);
  if (last) deflate_into(out, {}, Z_FINISH);
  return out;
}

void GzipEncoder::deflate_into(std::string& out, std::string_view input, int flush) {
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
  stream_->avail_in = static_cast<uInt>(input.size());
  std::array<char, 16 << 10> buffer;
  do {
    stream_->next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream_->avail_out = static_cast<uInt>(buffer.size());
    deflate(stream_.get(), flush);
    out.append(buffer.data(), buffer.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
}

}  // namespace skerry::http

#include "lib/http/gzip_decoder.h"

#include <zlib.h>

#include <array>

namespace skerry::http {
namespace {

// zlib adds the format to the window size: 16 selects gzip, and 32 detects gzip or zlib.
constexpr int kOnlyGzip = MAX_WBITS + 16, kGzipOrZlib = MAX_WBITS + 32;
constexpr size_t kDecodedPiece = 16 << 10;

}  // namespace

GzipDecoder::GzipDecoder(bool accepts_zlib)
    : stream_(std::make_unique<z_stream>()),
      ready_(inflateInit2(stream_.get(), accepts_zlib ? kGzipOrZlib : kOnlyGzip) == Z_OK) {}

GzipDecoder::~GzipDecoder() { inflateEnd(stream_.get()); }

Status GzipDecoder::feed(std::string_view bytes, const Sink& sink) {
  if (!ready_) return internal_error("zlib: out of memory");
  z_stream& z = *stream_;
  z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  z.avail_in = static_cast<uInt>(bytes.size());
  std::array<char, kDecodedPiece> out{};
  for (bool has_more_output = false; z.avail_in > 0 || has_more_output;) {
    if (complete_) inflateReset(&z);  // another member follows
    z.next_out = reinterpret_cast<Bytef*>(out.data());
    z.avail_out = kDecodedPiece;
    const int result = inflate(&z, Z_NO_FLUSH);
    complete_ = result == Z_STREAM_END;
    const bool needs_input = result == Z_BUF_ERROR && z.avail_in == 0;
    if (result != Z_OK && !complete_ && !needs_input) return Error(Reason::kBadRequest, "malformed gzip body");
    if (z.avail_out < kDecodedPiece) TRY(sink({out.data(), kDecodedPiece - z.avail_out}));
    has_more_output = !complete_ && z.avail_out == 0;
  }
  return {};
}

}  // namespace skerry::http

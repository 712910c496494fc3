#include "net/ingress/compressor.h"

#include <zlib.h>

#include <array>

namespace skerry::ingress {

Compressor::Compressor(Budget::Lease lease) : lease_(std::move(lease)), stream_(std::make_unique<z_stream>()) {}

Compressor::~Compressor() { deflateEnd(stream_.get()); }

std::unique_ptr<Compressor> Compressor::make(Budget& memory) {
  constexpr int kWindowBits = 13, kGzipFrame = 16, kMemoryLevel = 6;
  constexpr size_t kStateBytes = 72 << 10;  // with these parameters
  Budget::Lease lease = memory.take(kStateBytes);
  if (!lease) return nullptr;
  std::unique_ptr<Compressor> made(new Compressor(std::move(lease)));
  if (deflateInit2(made->stream_.get(), Z_BEST_SPEED, Z_DEFLATED, kWindowBits + kGzipFrame, kMemoryLevel,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    return nullptr;
  return made;
}

std::string Compressor::compress(std::string_view data, bool last) {
  std::string out;
  if (data.empty() && !last) return out;
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(data.data()));
  stream_->avail_in = static_cast<uInt>(data.size());
  std::array<char, 16 << 10> buffer{};
  do {
    stream_->next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream_->avail_out = static_cast<uInt>(buffer.size());
    deflate(stream_.get(), last ? Z_FINISH : Z_SYNC_FLUSH);
    out.append(buffer.data(), buffer.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  return out;
}

}  // namespace skerry::ingress

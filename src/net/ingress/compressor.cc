#include "net/ingress/compressor.h"

#include <utility>

namespace skerry::ingress {

Compressor::Compressor(Budget::Lease lease)
    : lease_(std::move(lease)), deflater_({.window_bits = 13, .memory_level = 6}) {}

std::unique_ptr<Compressor> Compressor::make(Budget& memory) {
  constexpr size_t kStateBytes = 72 << 10;  // with the constructor's parameters
  Budget::Lease lease = memory.take(kStateBytes);
  if (!lease) return nullptr;
  return std::unique_ptr<Compressor>(new Compressor(std::move(lease)));
}

std::string Compressor::compress(std::string_view data, bool last) {
  std::string out;
  if (data.empty() && !last) return out;
  deflater_.deflate(data, last ? archive::Flush::kFinish : archive::Flush::kSync, out);
  return out;
}

}  // namespace skerry::ingress

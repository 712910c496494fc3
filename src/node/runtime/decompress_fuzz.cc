// The input is an archive. Whether it arrives whole or byte by byte, an intact one gives the same output.
#include <cstdlib>

#include "node/runtime/decompress.h"

namespace {

std::pair<std::string, bool> decompress_in_pieces(std::string_view input, size_t piece) {
  constexpr size_t kEnough = 1 << 20;
  const auto source = skerry::runtime::decompress_bzip2_or_lz4([&]() -> skerry::Result<std::string_view> {
    const std::string_view bytes = input.substr(0, piece);
    input.remove_prefix(bytes.size());
    return bytes;
  });
  if (!source) abort();
  std::string output;
  while (output.size() < kEnough) {
    const auto bytes = (*source)();
    if (!bytes) break;
    if (bytes->empty()) return {output, true};
    output += *bytes;
  }
  return {"", false};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (decompress_in_pieces(input, size) != decompress_in_pieces(input, 1)) abort();
  return 0;
}

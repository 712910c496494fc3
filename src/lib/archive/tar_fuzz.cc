// An archive has the same entries whether it arrives whole or in small pieces.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "lib/archive/tar_reader.h"

namespace {

using namespace skerry;

Result<std::string> read_in_pieces(std::string_view bytes, size_t step) {
  const auto source = [&]() -> Result<std::string_view> {
    const std::string_view piece = bytes.substr(0, step);
    bytes.remove_prefix(piece.size());
    return piece;
  };
  archive::TarReader tar(source, {.strictness = archive::TarOptions::kStrict, .max_header_bytes = 4096});
  std::string log;
  for (archive::TarEntry entry; TRY(tar.next(entry));) {
    log += static_cast<char>(entry.type) + entry.name + "\n" + entry.link + "\n";
    int64_t offset = 0;
    for (std::string_view piece; !(piece = TRY(tar.data(offset))).empty();) log += piece;
  }
  return log;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (read_in_pieces(bytes, size).value_or("error") != read_in_pieces(bytes, 7).value_or("error")) abort();
  return 0;
}

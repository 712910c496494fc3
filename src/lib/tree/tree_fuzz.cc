#include <cassert>

#include "lib/tree/tar.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::tree;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (auto files = parse_listing(input)) assert(Tree(*files, nullptr).listing() == input);
  if (auto tree = from_tar(input, {.files = 100, .file_bytes = 1 << 16})) assert(parse_listing(tree->listing()));
  return 0;
}

// The input is a small disk file. An accepted qcow2 image names no backing file, and its overlay is a valid image.
#include <algorithm>
#include <cassert>

#include "node/vm/disk_format.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::vm;
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  const auto disk = identify_disk(file, file.substr(size - std::min<size_t>(size, 512)), size);
  if (!disk) return 0;
  assert(disk->format != DiskFormat::kQcow2 || file.substr(8, 8) == std::string(8, '\0'));
  uint64_t overlay_size = 0;
  const std::string header = empty_qcow2(disk->virtual_size, overlay_size);
  const auto overlay = identify_disk(header, "", overlay_size);
  assert(overlay && overlay->virtual_size >= disk->virtual_size);
  return 0;
}

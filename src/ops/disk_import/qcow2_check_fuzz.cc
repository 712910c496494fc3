// The input is a qcow2 file. The check reads only inside it, and a file that passes also passes with more bytes.
#include <cstdlib>

#include "ops/disk_import/qcow2_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const disk_import::ReadAt read = [&](uint64_t offset, size_t length) -> Result<std::string> {
    if (offset > size || length > size - offset) std::abort();
    return std::string(reinterpret_cast<const char*>(data) + offset, length);
  };
  if (disk_import::check_qcow2_is_complete(read, size) && !disk_import::check_qcow2_is_complete(read, size + 1))
    std::abort();
  return 0;
}

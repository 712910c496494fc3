#include <cstddef>
#include <cstdint>

#include "lib/os/process_memory.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)skerry::os::parse_process_memory({reinterpret_cast<const char*>(data), size});
  return 0;
}

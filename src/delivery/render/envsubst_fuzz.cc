// Any text is expanded or gives an Error.
#include <cstdint>

#include "delivery/render/envsubst.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)render::envsubst({reinterpret_cast<const char*>(data), size}, {{"a", "north.example.com"}, {"b", ""}});
  return 0;
}

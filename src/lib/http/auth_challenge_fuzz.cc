#include <cstddef>
#include <cstdint>

#include "lib/http/auth_challenge.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  skerry::http::parse_auth_challenges({reinterpret_cast<const char*>(data), size});
  return 0;
}

#include <cstdint>

#include "node/join/tpm.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  while (const auto taken = skerry::identity::take_sized(rest)) size -= 2 + taken->size();
  if (size != rest.size()) __builtin_trap();
  return 0;
}

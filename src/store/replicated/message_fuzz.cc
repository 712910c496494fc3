// Entries and messages of other members: no input breaks the decoder, and what it takes is written and read the same.
#include <cstdint>
#include <cstdlib>

#include "store/replicated/message.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto message = replica::decode({reinterpret_cast<const char*>(data), size});
  if (!message) return 0;
  const Bytes once = replica::encode(*message);
  const auto again = replica::decode(*once);
  if (!again || *replica::encode(*again) != *once) abort();
  return 0;
}

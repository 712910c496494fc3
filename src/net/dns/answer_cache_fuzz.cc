#include "net/dns/answer_cache.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  skerry::dns::AnswerCache cache(2000), successor(2000);
  cache.take_over({reinterpret_cast<const char*>(data), size});
  (void)cache.get("", {});
  successor.take_over(cache.hand_over());
  if (cache.bytes() > 2000 || successor.bytes() != cache.bytes()) __builtin_trap();
  return 0;
}

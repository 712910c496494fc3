// A secret that is known is taken out of any text.
#include <cstdint>
#include <cstdlib>

#include "ops/support/scrubber.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size), secret = "swordfish";
  skerry::support::Scrubber scrubber;
  scrubber.learn(secret);
  scrubber.learn(text.substr(0, size / 4));
  if (scrubber.scrub(text.substr(0, size / 2) + secret + text.substr(size / 2)).find(secret) != text.npos) abort();
  return 0;
}

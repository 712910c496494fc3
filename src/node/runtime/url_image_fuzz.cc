#include <cstdlib>

#include "node/runtime/url_image.h"

// The stored name of a URL must name the same blob, and have no credentials.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)skerry::runtime::image_to_show(text);
  const auto image = skerry::runtime::parse_url_image(text);
  if (!image || size > 4000) return 0;  // The stored name may be a few characters longer.
  const auto again = skerry::runtime::parse_url_image(image->name);
  if (!again || again->blob != image->blob || !again->authorization.empty()) abort();
  return 0;
}

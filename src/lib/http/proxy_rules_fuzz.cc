#include <cstdint>
#include <cstdlib>

#include "lib/http/proxy_rules.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const char* url : {"https://a.example", "http://10.0.0.1:5000", "https://[fd00::1]"})
    (void)http::matches_no_proxy(text, *Url::parse(url));
  (void)http::without_credentials(text);
  if (const auto proxy = http::normalize_proxy(text); proxy && !Url::parse(*proxy)) std::abort();
  return 0;
}

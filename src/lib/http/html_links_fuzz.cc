#include "lib/http/html_links.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view html(reinterpret_cast<const char*>(data), size);
  if (skerry::http::rewrite_links(html, [](std::string_view link) { return std::string(link); }) != html)
    __builtin_trap();
  return 0;
}

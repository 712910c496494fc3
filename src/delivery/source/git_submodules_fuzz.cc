// Any bytes as the URL of a repository, and after the first newline as its .gitmodules.
#include <cstdint>

#include "delivery/source/git_submodules.h"
#include "delivery/source/job.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace source = skerry::source;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  const source::Origin parent{.url = std::string(source::take_until(text, '\n'))};
  if (const auto urls = source::parse_gitmodules(text))
    for (const auto& [path, url] : *urls) (void)source::submodule_origin(parent, url, "");
  return 0;
}

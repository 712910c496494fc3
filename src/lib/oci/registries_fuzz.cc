#include <cstddef>
#include <cstdint>

#include "lib/oci/registries_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::oci;
  auto options = parse_registries(std::string_view(reinterpret_cast<const char*>(data), size), "fuzz.yaml");
  if (!options) return 0;
  for (const char* registry : {"docker.io", "a.example", "localhost:5000"})
    (void)endpoints_of(options->options, registry, "team/app");
  return 0;
}

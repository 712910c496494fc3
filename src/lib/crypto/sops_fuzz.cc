// Any bytes as keys, and after a NUL as an age file and as a file of SOPS.
#include <cstdint>

#include "lib/crypto/sops.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::crypt;
  const std::string_view input(reinterpret_cast<const char*>(data), size), text = input.substr(input.find('\0') + 1);
  const auto keys = parse_age_keys(input.substr(0, input.find('\0'))).value_or(std::vector<AgeKey>());
  (void)age_decrypt(text, keys);
  for (SopsFormat format : {SopsFormat::kYaml, SopsFormat::kJson, SopsFormat::kDotenv})
    (void)sops_decrypt(text, format, keys);
  return 0;
}

// Any bytes as keys, as an age file, and as a file of SOPS.
#include <cstdint>

#include "crypt/sops.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::crypt;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::vector<AgeKey> keys{{std::string(32, 'k')}};
  (void)parse_age_keys(text);
  (void)age_decrypt(text, keys);
  for (SopsFormat format : {SopsFormat::kYaml, SopsFormat::kDotenv}) (void)sops_decrypt(text, format, keys);
  return 0;
}

#include "node/common/thresholds.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::agent;
  const std::vector<std::string> entries = {std::string(reinterpret_cast<const char*>(data), size)};
  if (auto hard = parse_hard_thresholds(entries)) (void)kept_free(*hard, Scarce::kMemory, int64_t{1} << 40);
  (void)parse_soft_thresholds({"memory.available<1"}, entries);
  (void)parse_reserved(entries);
  return 0;
}

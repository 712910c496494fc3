#include "node/kubelet/stats/exposition.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const auto selector = *skerry::api::LabelSelector::parse("queue!=b");
  (void)skerry::agent::sum_series({reinterpret_cast<const char*>(data), size}, "jobs_count", selector);
  return 0;
}

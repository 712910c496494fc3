// The input is a compiled seccomp filter. If it is shortened, it gives the same results at and beside its constants.
#include "node/runtime/seccomp_filter.h"

#include <cassert>
#include <cstdint>

#include "node/runtime/test_seccomp_run.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::runtime;
  const SeccompFilter filter = decode_seccomp_filter({reinterpret_cast<const char*>(data), size});
  const auto shortened = shorten_seccomp_filter(filter);
  if (!shortened) return 0;
  for (size_t a = 0; a < filter.size() && a < 8; ++a)
    for (const sock_filter& step : filter)
      for (const uint32_t number : {step.k - 1, step.k, step.k + 1}) {
        const seccomp_data call = testing::system_call(filter[a].k, number, filter[(a + number) % filter.size()].k);
        assert(testing::run_filter(*shortened, call).result == testing::run_filter(filter, call).result);
      }
  return 0;
}

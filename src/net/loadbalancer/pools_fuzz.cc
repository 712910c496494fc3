#include "net/loadbalancer/pools.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  skerry::Json map;
  map["default"] = std::string(reinterpret_cast<const char*>(data), size);
  const skerry::IpRange pods(skerry::IpAddress::v4(0x0a2a0000), 16);
  for (const auto& [name, pool] : skerry::balancer::parse_pools(map, {pods}))
    if (pool.problem.empty() == pool.spans.empty() || pool.contains(pods.last())) __builtin_trap();
  return 0;
}

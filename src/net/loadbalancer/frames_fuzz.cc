#include "net/loadbalancer/election.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::balancer;
  const auto beat = parse_heartbeat({reinterpret_cast<const char*>(data), size});
  if (!beat) return 0;
  if (beat->hold > kLongestHold) __builtin_trap();
  if (const auto frames = write_heartbeat(*beat); frames.size() == 1 && parse_heartbeat(frames[0]) != beat)
    __builtin_trap();
  Election election("a");
  election.stand_for({{skerry::IpAddress::v4(1), 1}}, {}, {});
  election.hear(1, *beat, {});
  return 0;
}

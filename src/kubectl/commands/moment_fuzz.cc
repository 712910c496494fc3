// A time as a user writes it. What is sent to the server for it means the same time.
#include "kubectl/commands/moment.h"

#include <cassert>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const WallTime now(seconds(1'772'000'000));
  const auto moment = kubectl::parse_moment({reinterpret_cast<const char*>(data), size}, now);
  if (!moment || moment->time < WallTime()) return 0;
  const auto again = kubectl::parse_moment(moment->parameter, now);
  assert(again && std::chrono::abs(again->time - moment->time) < milliseconds(1));
  return 0;
}

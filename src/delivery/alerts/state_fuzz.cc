// The input is a dispatcher's saved state, uncompressed. It survives a round trip, and every group in it is resolved
// with valid JSON once nothing fires.
#include <cassert>

#include "delivery/alerts/payload.h"
#include "lib/archive/deflate.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  auto dispatcher = alerts::Dispatcher::decode(archive::compress(text, archive::Format::kGzip));
  if (!dispatcher) return 0;
  const std::string encoded = dispatcher->encode();
  assert(alerts::Dispatcher::decode(encoded)->encode() == encoded);
  const WallTime now(seconds(1'800'000'000));
  dispatcher->update({}, {}, now);
  for (const alerts::LabelMap& group : dispatcher->due(now)) {
    for (const std::string& body : alerts::request_bodies({}, dispatcher->begin_attempt(group, now), now))
      assert(json::str(*json::parse_json(body), "status") == "resolved");
    dispatcher->mark_delivered(group, now);
  }
  assert(!dispatcher->next_due());
  return 0;
}

// The input is a key history as JSON. It survives a round trip, and without a valid signature it changes no trust.
#include <cassert>

#include "delivery/fleet/protocol/key_history.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto value = json::parse_json(std::string(reinterpret_cast<const char*>(data), size));
  if (!value) return 0;
  const fleet::KeyHistory history = fleet::key_history_from_json(*value);
  const Json encoded = fleet::key_history_to_json(history);
  assert(fleet::key_history_to_json(fleet::key_history_from_json(encoded)) == encoded);
  const fleet::TrustedCards keyless{.current = R"({"authority":"a"})"};
  assert(fleet::follow_key_history(keyless, history) == keyless);
  for (const fleet::KeyRecord& record : history) (void)fleet::follow_key_history({.current = record.card}, history);
  return 0;
}

#include "lib/resolver/mdns_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view packet(reinterpret_cast<const char*>(data), size);
  for (const skerry::IpAddress& ip : skerry::resolver::parse_mdns_response(packet, 0, "a.local"))
    if (!ip) __builtin_trap();
  return 0;
}

// A specification of devices, all of which are asked for; the same value as a device plugin's answer.
#include <cstddef>
#include <cstdint>

#include "node/devices/cdi.h"
#include "node/devices/grant.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const auto value = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!value) return 0;
  runtime::ContainerConfig config;
  std::vector<std::string> names;
  for (const Json& device : json::list_of(*value, "devices"))
    names.push_back(json::str(*value, "kind") + "=" + json::str(device, "name"));
  (void)agent::inject_cdi_devices({{0, "spec.json", *value}}, names, config);
  agent::DeviceGrant grant;
  grant.allocations.push_back(*value);
  (void)agent::apply_device_grant(grant, {}, config);
  return 0;
}

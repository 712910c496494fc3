#include "node/devices/grant.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "node/devices/cdi.h"

namespace skerry::agent {
namespace {

// A device plugin's answer in the words of CDI. The pod's own variables win over it.
Json allocation_as_edits(const Json& allocation, const runtime::ContainerConfig& config) {
  Json edits = {{"deviceNodes", json::list_of(allocation, "deviceNodes")}};
  for (const auto& variable : json::object_or_empty(json::find(allocation, "env")).items())
    if (std::ranges::none_of(config.env, [&](const auto& own) { return own.first == variable.key(); }))
      edits["env"].push_back(variable.key() + "=" + json::str(allocation, {"env", variable.key()}));
  for (Json mount : json::list_of(allocation, "mounts")) {
    if (json::boolean(mount, "readOnly")) mount["options"] = Json::array({"ro"});
    edits["mounts"].push_back(std::move(mount));
  }
  return edits;
}

void add_cdi_names(const Json& allocation, std::vector<std::string>& names) {
  for (const Json& device : json::list_of(allocation, "cdi")) names.push_back(json::str(device, "name"));
  for (const auto& [key, value] : json::object_or_empty(json::find(allocation, "annotations")).items())
    if (key.starts_with("cdi.k8s.io/") && value.is_string())
      for (std::string_view name : split(value.get_ref<const std::string&>(), ',')) names.emplace_back(name);
}

}  // namespace

Status apply_device_grant(const DeviceGrant& grant, const std::vector<std::string>& cdi_dirs,
                          runtime::ContainerConfig& config) {
  std::vector<std::string> names = grant.cdi_devices;
  for (const Json& allocation : grant.allocations) {
    TRY(apply_cdi_edits(allocation_as_edits(allocation, config), config));
    add_cdi_names(allocation, names);
  }
  if (names.empty()) return {};
  if (Status injected = inject_cdi_devices(read_cdi_specs(cdi_dirs), names, config); !injected)
    return internal_error("CDI device injection failed: " + injected.error().message);
  return {};
}

}  // namespace skerry::agent

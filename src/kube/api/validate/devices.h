// What the kinds of resource.k8s.io have in common (devices.cc).
#pragma once

#include "kube/api/validate/pod_rules.h"

namespace skerry::api {

inline constexpr size_t kMostDeviceItems = 32;  // of most lists
inline constexpr const char* kDeviceEffects = "NoExecute NoSchedule None";

void check_pool_name(const Spot& name);
// Of an attribute or a capacity: "model", "example.com/model".
void check_attribute_name(const Spot& where, std::string_view name);
void check_device_selectors(const Spot& selectors);
void check_driver_data(const Spot& data);
void check_device_configuration(const Spot& configuration);
void check_binding_conditions(const Spot& device);

}  // namespace skerry::api

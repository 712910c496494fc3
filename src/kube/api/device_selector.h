// Selectors of devices: expressions in CEL over `device`, in DeviceClasses and ResourceClaims.
#pragma once

#include <string_view>

#include "lib/cel/program.h"

namespace skerry::api {

using DeviceSelector = cel::Program;
Result<DeviceSelector> compile_device_selector(std::string_view expression);

// `device` is one of a ResourceSlice of this driver. The steps it takes are taken from `steps_left`; it is an error if
// they do not suffice.
Result<bool> selects_device(const DeviceSelector& selector, std::string_view driver, const Json& device,
                            uint64_t& steps_left);

}  // namespace skerry::api

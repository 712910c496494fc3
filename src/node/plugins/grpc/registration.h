// The service that a plugin offers on its socket in the registry's directory.
#pragma once

#include "node/plugins/grpc/method.h"

namespace skerry::grpc {

inline constexpr api::Field kPluginInfo[] = {field(1, "type", kString), field(2, "name", kString),
                                             field(3, "endpoint", kString),
                                             field(4, "supported_versions", kListOf<kString>)};
inline constexpr Method kGetInfo{"/pluginregistration.Registration/GetInfo", kEmpty, kMessage<kPluginInfo>};

inline constexpr api::Field kRegistrationStatus[] = {field(1, "plugin_registered", kBool), field(2, "error", kString)};
inline constexpr Method kNotifyRegistrationStatus{"/pluginregistration.Registration/NotifyRegistrationStatus",
                                                  kMessage<kRegistrationStatus>, kEmpty};

}  // namespace skerry::grpc

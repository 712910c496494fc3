// What a node says to device plugins (v1beta1) and to drivers of dynamic resource allocation (v1, v1beta1).
#pragma once

#include "node/plugins/grpc/method.h"

namespace skerry::agent::device_rpc {

using grpc::field, grpc::kBool, grpc::kEmpty, grpc::kInt32, grpc::kListOf, grpc::kMapOf, grpc::kMessage, grpc::kString;
using grpc::Method;

inline constexpr api::Field kRegistration[] = {field(1, "version", kString), field(2, "endpoint", kString),
                                               field(3, "resource", kString)};
inline constexpr Method kRegister{"/v1beta1.Registration/Register", kMessage<kRegistration>, kEmpty};

inline constexpr api::Field kOptions[] = {field(1, "preStart", kBool), field(2, "prefers", kBool)};
inline constexpr Method kGetOptions{"/v1beta1.DevicePlugin/GetDevicePluginOptions", kEmpty, kMessage<kOptions>};

inline constexpr api::Field kDevice[] = {field(1, "id", kString), field(2, "health", kString)};
inline constexpr api::Field kDevices[] = {field(1, "devices", kListOf<kMessage<kDevice>>)};
inline constexpr Method kListAndWatch{"/v1beta1.DevicePlugin/ListAndWatch", kEmpty, kMessage<kDevices>};

inline constexpr api::Field kIds[] = {field(1, "ids", kListOf<kString>)};
inline constexpr Method kPreStart{"/v1beta1.DevicePlugin/PreStartContainer", kMessage<kIds>, kEmpty};

inline constexpr api::Field kIdsOfEach[] = {field(1, "containers", kListOf<kMessage<kIds>>)};
inline constexpr api::Field kChoice[] = {field(1, "available", kListOf<kString>),
                                         field(2, "required", kListOf<kString>), field(3, "size", kInt32)};
inline constexpr api::Field kChoices[] = {field(1, "containers", kListOf<kMessage<kChoice>>)};
inline constexpr Method kGetPreferred{"/v1beta1.DevicePlugin/GetPreferredAllocation", kMessage<kChoices>,
                                      kMessage<kIdsOfEach>};

inline constexpr api::Field kMount[] = {field(1, "containerPath", kString), field(2, "hostPath", kString),
                                        field(3, "readOnly", kBool)};
inline constexpr api::Field kNode[] = {field(1, "path", kString), field(2, "hostPath", kString),
                                       field(3, "permissions", kString)};
inline constexpr api::Field kCdiName[] = {field(1, "name", kString)};
inline constexpr api::Field kAllocation[] = {
    field(1, "env", kMapOf<kString>), field(2, "mounts", kListOf<kMessage<kMount>>),
    field(3, "deviceNodes", kListOf<kMessage<kNode>>), field(4, "annotations", kMapOf<kString>),
    field(5, "cdi", kListOf<kMessage<kCdiName>>)};
inline constexpr api::Field kAllocations[] = {field(1, "containers", kListOf<kMessage<kAllocation>>)};
inline constexpr Method kAllocate{"/v1beta1.DevicePlugin/Allocate", kMessage<kIdsOfEach>, kMessage<kAllocations>};

inline constexpr api::Field kClaim[] = {field(1, "namespace", kString), field(2, "uid", kString),
                                        field(3, "name", kString)};
inline constexpr api::Field kClaims[] = {field(1, "claims", kListOf<kMessage<kClaim>>)};
inline constexpr api::Field kPreparedDevice[] = {field(1, "requests", kListOf<kString>), field(2, "pool", kString),
                                                 field(3, "device", kString), field(4, "cdi", kListOf<kString>)};
inline constexpr api::Field kPrepared[] = {field(1, "devices", kListOf<kMessage<kPreparedDevice>>),
                                           field(2, "error", kString)};
inline constexpr api::Field kAllPrepared[] = {field(1, "claims", kMapOf<kMessage<kPrepared>>)};
inline constexpr api::Field kUnprepared[] = {field(1, "error", kString)};
inline constexpr api::Field kAllUnprepared[] = {field(1, "claims", kMapOf<kMessage<kUnprepared>>)};
// Their paths begin with this package and the service that the driver has registered.
inline constexpr std::string_view kDriverPackage = "/k8s.io.kubelet.pkg.apis.dra.";
inline constexpr Method kPrepare{"NodePrepareResources", kMessage<kClaims>, kMessage<kAllPrepared>};
inline constexpr Method kUnprepare{"NodeUnprepareResources", kMessage<kClaims>, kMessage<kAllUnprepared>};

inline constexpr api::Field kDeviceName[] = {field(1, "pool", kString), field(2, "device", kString)};
inline constexpr api::Field kHealth[] = {field(1, "name", kMessage<kDeviceName>), field(2, "health", kInt32),
                                         field(4, "timeoutSeconds", grpc::kInt64), field(5, "message", kString)};
inline constexpr api::Field kAllHealth[] = {field(1, "devices", kListOf<kMessage<kHealth>>)};
inline constexpr std::string_view kHealthService = "v1alpha1.DRAResourceHealth";
inline constexpr Method kWatchHealth{"/v1alpha1.DRAResourceHealth/NodeWatchResources", kEmpty, kMessage<kAllHealth>};

}  // namespace skerry::agent::device_rpc

// The part of the Container Runtime Interface (runtime.v1) that Skerry serves.
#pragma once

#include "node/plugins/grpc/method.h"

namespace skerry::cri::rpc {

using grpc::field, grpc::kBool, grpc::kEmpty, grpc::kInt32, grpc::kInt64, grpc::kListOf, grpc::kMapOf, grpc::kMessage,
    grpc::kString;

inline constexpr api::Field kId[] = {field(1, "id", kString)};
inline constexpr api::Field kNumber[] = {field(1, "value", kInt64)};
inline constexpr api::Field kVersions[] = {field(1, "version", kString), field(2, "name", kString),
                                           field(3, "runtimeVersion", kString), field(4, "apiVersion", kString)};
inline constexpr grpc::Method kVersion{"/runtime.v1.RuntimeService/Version", kEmpty, kMessage<kVersions>};

inline constexpr api::Field kImageSpec[] = {field(1, "image", kString), field(18, "given", kString)};
inline constexpr api::Field kImage[] = {
    field(1, "id", kString),  field(2, "tags", kListOf<kString>), field(3, "digests", kListOf<kString>),
    field(4, "size", kInt64), field(5, "uid", kMessage<kNumber>), field(6, "user", kString),
    field(8, "pinned", kBool)};
inline constexpr api::Field kImageName[] = {field(1, "image", kMessage<kImageSpec>)};
inline constexpr api::Field kImageQuery[] = {field(1, "filter", kMessage<kImageName>)};
inline constexpr api::Field kImages[] = {field(1, "items", kListOf<kMessage<kImage>>)};
inline constexpr api::Field kOneImage[] = {field(1, "image", kMessage<kImage>)};
inline constexpr api::Field kUsage[] = {field(1, "time", kInt64), field(2, "fileSystem", kMessage<kId>),
                                        field(3, "bytes", kMessage<kNumber>)};
inline constexpr api::Field kUsages[] = {field(1, "items", kListOf<kMessage<kUsage>>)};
inline constexpr grpc::Method kListImages{"/runtime.v1.ImageService/ListImages", kMessage<kImageQuery>,
                                          kMessage<kImages>};
inline constexpr grpc::Method kImageStatus{"/runtime.v1.ImageService/ImageStatus", kMessage<kImageName>,
                                           kMessage<kOneImage>};
inline constexpr grpc::Method kImageFsInfo{"/runtime.v1.ImageService/ImageFsInfo", kEmpty, kMessage<kUsages>};

inline constexpr api::Field kPodName[] = {field(1, "name", kString), field(2, "uid", kString),
                                          field(3, "namespace", kString), field(4, "attempt", kInt32)};
inline constexpr api::Field kPod[] = {
    field(1, "id", kString),     field(2, "metadata", kMessage<kPodName>), field(3, "state", kInt32),
    field(4, "created", kInt64), field(5, "labels", kMapOf<kString>),      field(6, "annotations", kMapOf<kString>),
    field(7, "handler", kString)};
inline constexpr api::Field kPodFilter[] = {field(1, "id", kString), field(2, "state", kMessage<kNumber>),
                                            field(3, "labels", kMapOf<kString>)};
inline constexpr api::Field kPodQuery[] = {field(1, "filter", kMessage<kPodFilter>)};
inline constexpr api::Field kPods[] = {field(1, "items", kListOf<kMessage<kPod>>)};
inline constexpr api::Field kIp[] = {field(1, "ip", kString)};
inline constexpr api::Field kPodNetwork[] = {field(1, "ip", kString), field(2, "more", kListOf<kMessage<kIp>>)};
inline constexpr api::Field kPodDetails[] = {field(1, "id", kString),
                                             field(2, "metadata", kMessage<kPodName>),
                                             field(3, "state", kInt32),
                                             field(4, "created", kInt64),
                                             field(5, "network", kMessage<kPodNetwork>),
                                             field(7, "labels", kMapOf<kString>),
                                             field(8, "annotations", kMapOf<kString>),
                                             field(9, "handler", kString)};
inline constexpr api::Field kOnePod[] = {field(1, "status", kMessage<kPodDetails>), field(2, "info", kMapOf<kString>)};
inline constexpr grpc::Method kListPodSandbox{"/runtime.v1.RuntimeService/ListPodSandbox", kMessage<kPodQuery>,
                                              kMessage<kPods>};
inline constexpr grpc::Method kPodSandboxStatus{"/runtime.v1.RuntimeService/PodSandboxStatus", kMessage<kId>,
                                                kMessage<kOnePod>};

inline constexpr api::Field kContainerName[] = {field(1, "name", kString), field(2, "attempt", kInt32)};
inline constexpr api::Field kContainer[] = {field(1, "id", kString),
                                            field(2, "sandbox", kString),
                                            field(3, "metadata", kMessage<kContainerName>),
                                            field(4, "image", kMessage<kImageSpec>),
                                            field(5, "imageRef", kString),
                                            field(6, "state", kInt32),
                                            field(7, "created", kInt64),
                                            field(8, "labels", kMapOf<kString>),
                                            field(10, "imageId", kString)};
inline constexpr api::Field kContainerFilter[] = {field(1, "id", kString), field(2, "state", kMessage<kNumber>),
                                                  field(3, "sandbox", kString), field(4, "labels", kMapOf<kString>)};
inline constexpr api::Field kContainerQuery[] = {field(1, "filter", kMessage<kContainerFilter>)};
inline constexpr api::Field kContainers[] = {field(1, "items", kListOf<kMessage<kContainer>>)};
inline constexpr api::Field kMount[] = {field(1, "containerPath", kString), field(2, "hostPath", kString),
                                        field(3, "readOnly", kBool), field(5, "propagation", kInt32)};
inline constexpr api::Field kContainerDetails[] = {field(1, "id", kString),
                                                   field(2, "metadata", kMessage<kContainerName>),
                                                   field(3, "state", kInt32),
                                                   field(4, "created", kInt64),
                                                   field(5, "started", kInt64),
                                                   field(6, "finished", kInt64),
                                                   field(7, "exitCode", kInt32),
                                                   field(8, "image", kMessage<kImageSpec>),
                                                   field(9, "imageRef", kString),
                                                   field(10, "reason", kString),
                                                   field(11, "message", kString),
                                                   field(12, "labels", kMapOf<kString>),
                                                   field(14, "mounts", kListOf<kMessage<kMount>>),
                                                   field(15, "logPath", kString),
                                                   field(17, "imageId", kString)};
inline constexpr api::Field kOneContainer[] = {field(1, "status", kMessage<kContainerDetails>),
                                               field(2, "info", kMapOf<kString>)};
inline constexpr grpc::Method kListContainers{"/runtime.v1.RuntimeService/ListContainers", kMessage<kContainerQuery>,
                                              kMessage<kContainers>};
inline constexpr grpc::Method kContainerStatus{"/runtime.v1.RuntimeService/ContainerStatus", kMessage<kId>,
                                               kMessage<kOneContainer>};

inline constexpr api::Field kAttributes[] = {field(1, "id", kString), field(2, "metadata", kMessage<kContainerName>),
                                             field(3, "labels", kMapOf<kString>)};
inline constexpr api::Field kCpu[] = {field(1, "time", kInt64), field(2, "nanoseconds", kMessage<kNumber>)};
inline constexpr api::Field kMemory[] = {field(1, "time", kInt64), field(2, "workingSet", kMessage<kNumber>),
                                         field(4, "usage", kMessage<kNumber>), field(5, "rss", kMessage<kNumber>)};
inline constexpr api::Field kStats[] = {field(1, "attributes", kMessage<kAttributes>), field(2, "cpu", kMessage<kCpu>),
                                        field(3, "memory", kMessage<kMemory>)};
inline constexpr api::Field kStatsFilter[] = {field(1, "id", kString), field(2, "sandbox", kString),
                                              field(3, "labels", kMapOf<kString>)};
inline constexpr api::Field kStatsQuery[] = {field(1, "filter", kMessage<kStatsFilter>)};
inline constexpr api::Field kAllStats[] = {field(1, "items", kListOf<kMessage<kStats>>)};
inline constexpr api::Field kOneStats[] = {field(1, "stats", kMessage<kStats>)};
inline constexpr grpc::Method kListContainerStats{"/runtime.v1.RuntimeService/ListContainerStats",
                                                  kMessage<kStatsQuery>, kMessage<kAllStats>};
inline constexpr grpc::Method kContainerStats{"/runtime.v1.RuntimeService/ContainerStats", kMessage<kId>,
                                              kMessage<kOneStats>};

inline constexpr api::Field kCommand[] = {field(1, "id", kString),   field(2, "command", kListOf<kString>),
                                          field(3, "tty", kBool),    field(4, "stdin", kBool),
                                          field(5, "stdout", kBool), field(6, "stderr", kBool)};
inline constexpr api::Field kUrl[] = {field(1, "url", kString)};
inline constexpr grpc::Method kExec{"/runtime.v1.RuntimeService/Exec", kMessage<kCommand>, kMessage<kUrl>};

}  // namespace skerry::cri::rpc

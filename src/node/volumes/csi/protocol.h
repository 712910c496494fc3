// The service csi.v1.Node of the Container Storage Interface, as far as a node uses it.
#pragma once

#include "node/plugins/grpc/method.h"

namespace skerry::agent::csi {

using grpc::field, grpc::kBool, grpc::kEmpty, grpc::kInt32, grpc::kInt64, grpc::kListOf, grpc::kMessage, grpc::kString;
inline constexpr const api::Schema& kTexts = grpc::kMapOf<kString>;

inline constexpr api::Field kTopology[] = {field(1, "segments", kTexts)};
inline constexpr api::Field kInfo[] = {field(1, "node_id", kString), field(2, "max_volumes_per_node", kInt64),
                                       field(3, "accessible_topology", kMessage<kTopology>)};
inline constexpr grpc::Method kGetInfo{"/csi.v1.Node/NodeGetInfo", kEmpty, kMessage<kInfo>};

enum class Ability { kStage = 1, kExpand = 3, kTellWritersApart = 5, kMountGroup = 6 };
inline constexpr api::Field kAbilityType[] = {field(1, "type", kInt32)};
inline constexpr api::Field kAbility[] = {field(1, "rpc", kMessage<kAbilityType>)};
inline constexpr api::Field kAbilities[] = {field(1, "capabilities", kListOf<kMessage<kAbility>>)};
inline constexpr grpc::Method kGetCapabilities{"/csi.v1.Node/NodeGetCapabilities", kEmpty, kMessage<kAbilities>};

enum class Access {
  kSingleNodeWriter = 1,
  kMultiNodeReaderOnly = 3,
  kMultiNodeMultiWriter = 5,
  kSingleNodeSingleWriter = 6,
  kSingleNodeMultiWriter = 7
};
inline constexpr api::Field kAccess[] = {field(1, "mode", kInt32)};
inline constexpr api::Field kMount[] = {field(1, "fs_type", kString), field(2, "mount_flags", kListOf<kString>),
                                        field(3, "volume_mount_group", kString)};
inline constexpr api::Field kCapability[] = {field(1, "block", kEmpty), field(2, "mount", kMessage<kMount>),
                                             field(3, "access_mode", kMessage<kAccess>)};

inline constexpr api::Field kStageRequest[] = {field(1, "volume_id", kString),
                                               field(2, "publish_context", kTexts),
                                               field(3, "staging_target_path", kString),
                                               field(4, "volume_capability", kMessage<kCapability>),
                                               field(5, "secrets", kTexts),
                                               field(6, "volume_context", kTexts)};
inline constexpr grpc::Method kStage{"/csi.v1.Node/NodeStageVolume", kMessage<kStageRequest>, kEmpty};

inline constexpr api::Field kUnstageRequest[] = {field(1, "volume_id", kString),
                                                 field(2, "staging_target_path", kString)};
inline constexpr grpc::Method kUnstage{"/csi.v1.Node/NodeUnstageVolume", kMessage<kUnstageRequest>, kEmpty};

inline constexpr api::Field kPublishRequest[] = {field(1, "volume_id", kString),
                                                 field(2, "publish_context", kTexts),
                                                 field(3, "staging_target_path", kString),
                                                 field(4, "target_path", kString),
                                                 field(5, "volume_capability", kMessage<kCapability>),
                                                 field(6, "readonly", kBool),
                                                 field(7, "secrets", kTexts),
                                                 field(8, "volume_context", kTexts)};
inline constexpr grpc::Method kPublish{"/csi.v1.Node/NodePublishVolume", kMessage<kPublishRequest>, kEmpty};

inline constexpr api::Field kUnpublishRequest[] = {field(1, "volume_id", kString), field(2, "target_path", kString)};
inline constexpr grpc::Method kUnpublish{"/csi.v1.Node/NodeUnpublishVolume", kMessage<kUnpublishRequest>, kEmpty};

inline constexpr api::Field kRange[] = {field(1, "required_bytes", kInt64)};
inline constexpr api::Field kExpandRequest[] = {field(1, "volume_id", kString),
                                                field(2, "volume_path", kString),
                                                field(3, "capacity_range", kMessage<kRange>),
                                                field(4, "staging_target_path", kString),
                                                field(5, "volume_capability", kMessage<kCapability>),
                                                field(6, "secrets", kTexts)};
inline constexpr grpc::Method kExpand{"/csi.v1.Node/NodeExpandVolume", kMessage<kExpandRequest>, kEmpty};

}  // namespace skerry::agent::csi

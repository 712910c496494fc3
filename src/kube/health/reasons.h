// The reasons that more than one file refers to. Programs match on them, so they must not be renamed.
#pragma once

#include <string_view>

namespace skerry::health::reason {

inline constexpr char kCrashLoop[] = "CrashLoop", kOomKilled[] = "OOMKilled";
inline constexpr char kRestarted[] = "PodRestarted";  // once, a moment ago: it may be the start of a crash loop
inline constexpr char kFailed[] = "PodFailed", kNotReady[] = "PodNotReady", kTerminating[] = "PodTerminating";
inline constexpr char kImageNotFound[] = "ImageNotFound", kRegistryUnreachable[] = "RegistryUnreachable";
inline constexpr char kImagePullDenied[] = "ImagePullDenied", kImagePullFailed[] = "ImagePullFailed";
inline constexpr char kImagePulling[] = "ImagePulling";
inline constexpr char kCannotStart[] = "ContainerCannotStart", kUnschedulable[] = "Unschedulable";
inline constexpr char kVolumeUnavailable[] = "VolumeUnavailable", kUpgradeStopped[] = "UpgradeStopped";
inline constexpr char kNodeNotReady[] = "NodeNotReady", kNodePressure[] = "NodePressure";
inline constexpr char kPodNetworkFault[] = "PodNetworkFault", kDatastoreUnavailable[] = "DatastoreUnavailable";
inline constexpr char kRolloutStopped[] = "RolloutStopped", kFleetFailed[] = "FleetFailed";
inline constexpr char kSnapshotFailed[] = "SnapshotFailed", kSnapshotUploadFailed[] = "SnapshotUploadFailed";
inline constexpr char kCopySetAside[] = "VolumeCopySetAside";
inline constexpr char kSettingsFailed[] = "SettingsFailed";
inline constexpr char kNotChecked[] = "NotChecked";
inline constexpr char kApiAppeared[] = "ApiAppeared";  // A chart lacks the objects for a CRD that came after its sync.

inline bool is_crash(std::string_view reason) { return reason == kCrashLoop || reason == kOomKilled; }
inline bool is_failed_pull(std::string_view reason) {
  return reason == kImageNotFound || reason == kRegistryUnreachable || reason == kImagePullDenied ||
         reason == kImagePullFailed;
}
// These end by themselves when the network is back.
inline bool needs_network(std::string_view reason) { return reason == kRegistryUnreachable || reason == kImagePulling; }

}  // namespace skerry::health::reason

// Why a pod does not run, read from its status. Pure.
//
// The words do not change while the fault lasts: a container in a crash loop has the same fault whether it is running,
// has just exited or is backing off. So those who store or send a fault do not write at each restart.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "lib/base/clock.h"

namespace skerry::gitops {

// The values of PodFault::reason.
namespace fault {
inline constexpr char kCrashLoop[] = "CrashLoop", kOomKilled[] = "OOMKilled";
inline constexpr char kRestarted[] = "PodRestarted";  // once, a moment ago: it may be the start of a crash loop
inline constexpr char kFailed[] = "PodFailed";
inline constexpr char kImageNotFound[] = "ImageNotFound", kRegistryUnreachable[] = "RegistryUnreachable";
inline constexpr char kImagePullDenied[] = "ImagePullDenied", kImagePullFailed[] = "ImagePullFailed";
inline constexpr char kImagePulling[] = "ImagePulling";
inline constexpr char kCannotStart[] = "ContainerCannotStart", kUnschedulable[] = "Unschedulable";
inline constexpr char kVolumeUnavailable[] = "VolumeUnavailable";

inline bool is_crash(std::string_view reason) { return reason == kCrashLoop || reason == kOomKilled; }
// These end by themselves when the network is back.
inline bool needs_network(std::string_view reason) { return reason == kRegistryUnreachable || reason == kImagePulling; }
}  // namespace fault

struct PodFault {
  std::string reason{};
  std::string message{};    // "container db exited with code 1"
  std::string container{};  // set if its log may explain the fault
  bool is_running = false;  // it runs again, so that is its previous log
  // When the fault ends if the pod does not change.
  std::optional<WallTime> until{};
};

// Nothing for a pod that runs, is starting normally, has completed, is being deleted or has `skerry.io/health: ignore`.
std::optional<PodFault> pod_fault(const Json& pod, WallTime now);

// True only if the pod is ready and none of its containers has restarted. It does not parse the pod.
bool is_plainly_healthy(const api::Object& pod);

}  // namespace skerry::gitops

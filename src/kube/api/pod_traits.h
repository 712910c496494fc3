// Rare traits of pods, for which several controllers look at each write of each pod. The registry notes in the object's
// header which of them a pod lacks, so that nobody has to search its text.
#pragma once

#include <cstdint>

#include "kube/api/object.h"

namespace skerry::api {

inline constexpr const char* kMirrorPodAnnotation = "kubernetes.io/config.mirror";

enum class PodTrait : uint8_t {
  kVolumeClaims = 1,  // a persistent or ephemeral volume
  kDeviceClaims = 2,  // in its spec or its status
  kMirror = 4,
  kNotHonoured = 8,  // see not_honoured.h
};

// The value of Meta::absent_pod_traits.
uint8_t absent_pod_traits(const Json& pod);

// False also for an object that does not come from the registry of this process.
inline bool is_known_to_lack(const Object& pod, PodTrait trait) {
  return (pod.meta().absent_pod_traits & static_cast<uint8_t>(trait)) != 0;
}

}  // namespace skerry::api

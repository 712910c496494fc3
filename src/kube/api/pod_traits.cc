#include "kube/api/pod_traits.h"

#include <algorithm>

#include "kube/api/not_honoured.h"

namespace skerry::api {
namespace {

bool has_claim_volume(const Json& spec) {
  return std::ranges::any_of(json::list_of(spec, "volumes"), [](const Json& volume) {
    return !json::find(volume, "persistentVolumeClaim").is_null() || !json::find(volume, "ephemeral").is_null();
  });
}

// resourceClaims, resourceClaimStatuses, extendedResourceClaimStatus and so on.
bool has_device_claim_field(const Json& part) {
  return std::ranges::any_of(json::object_or_empty(part).get_ref<const Json::object_t&>(),
                             [](const auto& member) { return member.first.find("esourceClaim") != std::string::npos; });
}

}  // namespace

uint8_t absent_pod_traits(const Json& pod) {
  const Json& spec = json::find(pod, "spec");
  const auto unless = [](bool has, PodTrait trait) { return has ? 0 : static_cast<int>(trait); };
  return static_cast<uint8_t>(
      unless(has_claim_volume(spec), PodTrait::kVolumeClaims) |
      unless(has_device_claim_field(spec) || has_device_claim_field(json::find(pod, "status")),
             PodTrait::kDeviceClaims) |
      unless(!json::find(pod, {"metadata", "annotations", kMirrorPodAnnotation}).is_null(), PodTrait::kMirror) |
      unless(!not_honoured_in_whole_pod(pod).empty(), PodTrait::kNotHonoured));
}

}  // namespace skerry::api

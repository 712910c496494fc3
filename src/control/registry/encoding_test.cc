#include "control/registry/encoding.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"
#include "kube/api/pod_traits.h"

namespace skerry::registry {
namespace {

TEST_CASE("encoding: the header of a pod says which traits it lacks, after a write and after loading") {
  using api::PodTrait;
  const std::pair<const char*, std::optional<PodTrait>> cases[] = {
      {R"({"spec":{"volumes":[{"name":"v","emptyDir":{}}]}})", std::nullopt},
      {R"({"spec":{"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"c"}}]}})", PodTrait::kVolumeClaims},
      {R"({"spec":{"volumes":[{"name":"v","ephemeral":{"volumeClaimTemplate":{}}}]}})", PodTrait::kVolumeClaims},
      {R"({"spec":{"resourceClaims":[{"name":"gpu"}]}})", PodTrait::kDeviceClaims},
      {R"({"status":{"extendedResourceClaimStatus":{"resourceClaimName":"c"}}})", PodTrait::kDeviceClaims},
      {R"({"metadata":{"annotations":{"kubernetes.io/config.mirror":""}}})", PodTrait::kMirror},
      {R"({"spec":{"volumes":[{"name":"v","rbd":{"image":"i"}}]}})", PodTrait::kNotHonoured},
      {R"({"metadata":{"annotations":{"kubernetes.io/egress-bandwidth":"1M"}}})", PodTrait::kNotHonoured}};
  for (const auto& one : cases) {
    CAPTURE(one.first);
    Json pod = test::pod("p");
    pod.merge_patch({{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", {{"uid", "1"}}}});
    pod.merge_patch(Json::parse(one.first));
    const Encoded encoded = *encode(pod, "", {});
    for (const PodTrait trait :
         {PodTrait::kVolumeClaims, PodTrait::kDeviceClaims, PodTrait::kMirror, PodTrait::kNotHonoured}) {
      CHECK(api::is_known_to_lack(*make_object(encoded, 1), trait) == (trait != one.second));
      CHECK(api::is_known_to_lack(*load_object(encoded.bytes, 1, {}), trait) == (trait != one.second));
      CHECK(!api::is_known_to_lack(*api::Object::from_json(pod), trait));
    }
  }
}

}  // namespace
}  // namespace skerry::registry

#include "kube/api/devices.h"

#include <algorithm>
#include <map>

#include "kube/api/corev1.h"
#include "kube/api/pod_traits.h"

namespace skerry::api {

std::vector<PodDeviceClaim> device_claims_of(const Json& pod) {
  std::map<std::string, std::string> made;
  for (const Json& status : json::list_of(json::find(pod, "status"), "resourceClaimStatuses"))
    made[json::str(status, "name")] = json::str(status, "resourceClaimName");
  std::vector<PodDeviceClaim> claims;
  for (const Json& entry : json::list_of(json::find(pod, "spec"), "resourceClaims")) {
    PodDeviceClaim claim{json::str(entry, "name"), json::str(entry, "resourceClaimName"),
                         json::str(entry, "resourceClaimTemplateName")};
    if (const auto it = made.find(claim.entry); it != made.end() && claim.name.empty()) {
      if (it->second.empty()) continue;
      claim.name = it->second;
    }
    claims.push_back(std::move(claim));
  }
  if (std::string name = json::str(pod, {"status", "extendedResourceClaimStatus", "resourceClaimName"}); !name.empty())
    claims.push_back({"", std::move(name), ""});
  return claims;
}

bool may_claim_devices(const Object& object) {
  if (is_known_to_lack(object, PodTrait::kDeviceClaims)) return false;
  const corev1::Pod pod(object);
  return pod.spec().resource_claims() || pod.status().resource_claim_statuses() ||
         pod.status().extended_resource_claim_status();
}

Status check_claim_owner(const PodDeviceClaim& wanted, const Meta& claim, const Meta& pod) {
  const OwnerReference* owner = claim.controller();
  if (wanted.template_name.empty() || (owner != nullptr && owner->uid == pod.uid)) return {};
  return Error(Reason::kForbidden, "ResourceClaim " + make_key(claim.ns, claim.name) + " was not created for pod " +
                                       make_key(pod.ns, pod.name) + " (pod is not owner)");
}

bool is_reserved_for(const Json& claim, std::string_view pod_uid) {
  const Json& users = json::list_of(json::find(claim, "status"), "reservedFor");
  return std::any_of(users.begin(), users.end(), [&](const Json& user) { return json::str(user, "uid") == pod_uid; });
}

void reserve_for(Json& claim, const Meta& pod) {
  if (is_reserved_for(claim, pod.uid)) return;
  claim["status"]["reservedFor"].push_back({{"resource", "pods"}, {"name", pod.name}, {"uid", pod.uid}});
}

const Json& allocated_devices(const Json& claim) {
  return json::list_of(json::find(claim, {"status", "allocation", "devices"}), "results");
}

std::string device_id(const Json& result) {
  return json::str(result, "driver") + "/" + json::str(result, "pool") + "/" + json::str(result, "device");
}

bool names_request(const std::vector<std::string>& names, std::string_view request) {
  const std::string_view parent = request.substr(0, request.find('/'));
  return names.empty() || std::ranges::any_of(names, [&](auto& name) { return name == request || name == parent; });
}

}  // namespace skerry::api

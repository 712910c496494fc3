// Readers of claims of devices (resource.k8s.io) that scheduler, controllers, authorizer and node share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::api {

extern const Gvr kDeviceClasses, kResourceClaims, kResourceClaimTemplates, kResourceSlices;

// On a claim that the scheduler has allocated, until its devices are free again.
inline constexpr const char* kDeviceClaimFinalizer = "resource.kubernetes.io/delete-protection";
inline constexpr size_t kMostUsersOfDeviceClaim = 256;

// One of a pod's spec.resourceClaims, or the one that its status.extendedResourceClaimStatus names.
struct PodDeviceClaim {
  std::string entry;          // what containers call it; empty: the claim for the pod's extended resources
  std::string name;           // of the ResourceClaim; empty: it is still to be made
  std::string template_name;  // empty: the pod names a claim that others may share
};
// Without those of which the pod's status says that none is needed.
std::vector<PodDeviceClaim> device_claims_of(const Json& pod);
// False for nearly all pods that have none, without parsing them.
bool may_claim_devices(const Object& pod);

// A claim from a template serves only the pod it was made for.
Status check_claim_owner(const PodDeviceClaim& wanted, const Meta& claim, const Meta& pod);
bool is_reserved_for(const Json& claim, std::string_view pod_uid);
void reserve_for(Json& claim, const Meta& pod);
// status.allocation.devices.results
const Json& allocated_devices(const Json& claim);
// "driver/pool/device" of one of these.
std::string device_id(const Json& result);
// Does a list of requests mean this one? An empty one means all, and "gpu" also means "gpu/large".
bool names_request(const std::vector<std::string>& names, std::string_view request);

}  // namespace skerry::api

// Extended resources that are backed by dynamic resource allocation: a container asks for "example.com/gpu: 1", and the
// scheduler makes a ResourceClaim for devices of the class that has this name. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/object.h"

namespace skerry::api {

// With this prefix, every DeviceClass is an extended resource.
inline constexpr std::string_view kDeviceClassResourcePrefix = "deviceclass.resource.kubernetes.io/";

// The name of the DeviceClass that provides a resource; empty if none does. Of several, it is the newest.
std::string class_of_extended_resource(const std::vector<ObjectPtr>& classes, std::string_view resource);

// A pod has at most one such claim, and its name follows from the pod's name and UID.
std::string extended_claim_name(std::string_view pod_name, std::string_view pod_uid);
// The name of the pod whose extended resources a claim is for; empty for any other claim.
std::string pod_of_extended_claim(const Meta& claim);

struct ExtendedClaim {
  Json claim;     // to be created
  Json mappings;  // for the pod's status.extendedResourceClaimStatus.requestMappings
};
// `classes`: by resource, for those that the pod's node does not provide by a device plugin.
ExtendedClaim extended_claim_for(const Json& pod, const std::map<std::string, std::string>& classes);

// The requests of that claim that a container uses: for one resource, or for all if `resource` is empty.
std::vector<std::string> extended_requests_of(const Json& pod, std::string_view container,
                                              std::string_view resource = "");

}  // namespace skerry::api

// Objects that can keep other objects from being applied or started, and are therefore pruned early. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/names.h"
#include "kube/api/object.h"

namespace skerry::gitops {

// Whether both objects are Services and name the same node port or cluster IP.
bool share_service_address(const Json& a, const Json& b);
// Whether its pods keep their host ports, devices and memory until it is deleted.
bool is_long_running_workload(const ObjectId& id);
bool is_pod_of_workload(const api::Meta& pod, const ObjectId& workload);
// Whether the node's labels, taints and size allow a pod of the workload, if there were no other pods.
bool fits_empty_node(const Json& workload, const Json& node);
// Of a Pod, the Pod itself.
const Json& pod_template_of(const Json& workload);
// The claim itself, or the claims of a StatefulSet's first pod.
std::set<std::string> claims_defined_by(const ObjectId& id, const Json& object);
// The claims that its pods mount by name.
std::vector<ObjectId> claims_of_workload(const Json& workload);
// Whether its pods have a volume that is deleted with them.
bool has_ephemeral_volume(const Json& workload);
// Whether it makes the API server reject or change other objects.
bool controls_admission(const ObjectId& id);

}  // namespace skerry::gitops

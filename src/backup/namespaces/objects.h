// What becomes of a namespace's objects when they are restored, and the pod that holds volumes. Pure.
#pragma once

#include <string>
#include <vector>

#include "json/json.h"

namespace skerry::backup {

std::string name_of(const Json& object);
// "Deployment.apps"; in the core group "Service".
std::string kind_of(const Json& object);
// The node on which a claim's volume of local-path lies; empty for other claims.
std::string node_of_claim(const Json& claim);
bool uses_claim(const Json& pod, const std::string& claim);
bool is_holder(const Json& pod);

// Those that are made again, in the order in which they are: without what has ended or is ending, and what
// controllers make of the others.
std::vector<const Json*> worth_restoring(const Json& objects);
// For namespace `to`, without what its cluster has given it: uid, status, owners, addresses, node, volume.
Json restored(Json object, const std::string& from, const std::string& to);
Json without_node_ports(Json service);

// Where the pods that use any of these claims may run: nodeSelector, tolerations and affinity of a pod's spec, with a
// liking for `node`.
Json placement_of(const Json& objects, const std::vector<std::string>& claims, const std::string& node);

// api/volume_copy.h. Its volumes are "v0", "v1", ... Admission may want either kind of each.
struct HolderKind {
  bool as_root = true, with_resources = false;
};
Json holder_pod(const std::vector<std::string>& claims, const Json& placement, HolderKind kind);

}  // namespace skerry::backup

// What a pod refers to in the API, and what its node may therefore read.
//
// One list for both who grant by it (kube/auth/node_authorizer.h) and who keep nodes from making up pods to be granted
// more (control/admission/node_restriction.cc): a reference that only one of them knows would be a way to every Secret.
#pragma once

#include <set>
#include <string>
#include <tuple>

#include "kube/api/pod_traits.h"
#include "lib/json/json.h"

namespace skerry::auth {

struct PodReference {
  std::string resource;  // "secrets", "configmaps", "serviceaccounts", "persistentvolumeclaims", "resourceclaims",
                         // "clustertrustbundles"
  std::string name;      // in the pod's namespace, if the resource has any
  auto operator<=>(const PodReference&) const = default;
};
std::set<PodReference> references_of_pod(const Json& pod);
// The Secrets that a node needs for a PersistentVolume, not those for controllers: namespace and name.
std::set<std::pair<std::string, std::string>> node_secrets_of_volume(const Json& volume);

// The API's picture of a pod that its node runs from a file. A node may make these, so they give it no right to
// anything.
bool is_mirror_pod(const Json& pod);
using api::kMirrorPodAnnotation;

}  // namespace skerry::auth

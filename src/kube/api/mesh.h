// What the server and the nodes agree on about the service mesh (docs/networking/mesh.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kube/api/object.h"

namespace skerry::api::mesh {

// A namespace with this label is in the mesh.
inline constexpr char kLabel[] = "istio.io/dataplane-mode", kLabelValue[] = "ambient";
inline bool has_label(const Object& space) {
  const std::string* value = find_label(space.meta().labels, kLabel);
  return value != nullptr && *value == kLabelValue;
}

// The feature marker. It exists while the mesh has a namespace.
inline constexpr char kMarkerName[] = "skerry-mesh", kMarkerKey[] = "kube-system/skerry-mesh";

// Each namespace of the mesh has a NetworkIdentity with this prefix, whose spec.mesh.policies lists its
// AuthorizationPolicies. It has no spec.namespace, so releases without a mesh ignore it.
inline constexpr std::string_view kIdentityPrefix = "mesh-";
inline std::string identity_name(const std::string& ns) { return std::string(kIdentityPrefix) + ns; }
// Empty for the name of any other NetworkIdentity.
inline std::string namespace_of_identity(const std::string& name) {
  return name.starts_with(kIdentityPrefix) ? name.substr(kIdentityPrefix.size()) : "";
}

// An annotation of a Node: the SHA-256 of its proxy's certificate, in hexadecimal. Only the node sets it.
inline constexpr char kNodeKey[] = "skerry.io/mesh-key";
inline std::string key_of(const Json& node) { return json::str(node, {"metadata", "annotations", kNodeKey}); }

// While its proxy serves the mesh, a node keeps this annotation equal to its containerRuntimeVersion. So it does not
// count after the node is rolled back to a release without the mesh.
inline constexpr char kNodeProxy[] = "skerry.io/mesh-proxy";
inline bool has_proxy(const Json& node) {
  const std::string version = json::str(node, {"metadata", "annotations", kNodeProxy});
  return !version.empty() && version == json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"});
}

inline constexpr char kFirstVersion[] = "1.0.0-rc.1";  // Earlier releases have no mesh.
// A condition of AuthorizationPolicies. While it is true, it has no reason and no message (registry/stored_form.h).
inline constexpr char kEnforcedCondition[] = "skerry.io/Enforced";

// The proxy's ports: for the connections of the node's own pods, and for tunnels from other nodes.
inline constexpr uint16_t kCapturePort = 15001, kTunnelPort = 15008;

}  // namespace skerry::api::mesh
